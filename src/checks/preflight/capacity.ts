import { commandToType } from '../../advice.js';
import type { ClusterNode } from '../../api/nodes.js';
import { compareVersions } from '../../cluster/capabilities.js';
import { type Check, type RunFinding, toVerdicts } from './verdict.js';

/** Checks that the other nodes have enough memory and file descriptors to take over one node's load. */
export const capacity: Check = ({ members }) => {
  const nodes = members.flatMap(
    ({ name, view }): readonly ClusterNode[] => view?.filter((node) => node.name === name) ?? [],
  );
  if (nodes.length < 2) return [];
  const found = [
    ...overloadFindings(
      nodes.map(({ mem_used: used, mem_limit: limit }) => ({ used, limit })),
      'memory',
    ),
    ...overloadFindings(
      nodes.map(({ fd_used: used, fd_total: limit }) => ({ used, limit })),
      'file descriptors',
    ),
  ];
  return toVerdicts('capacity', found, 'the cluster can carry its load with one node down');
};

interface Usage {
  readonly used: number | undefined;
  readonly limit: number | undefined;
}

/** Compares total usage with the capacity that remains without the largest node. */
function overloadFindings(nodes: readonly Usage[], resource: string): readonly RunFinding[] {
  const limits = nodes.map(({ limit = 0 }) => limit);
  const total = nodes.reduce((sum, { used = 0 }) => sum + used, 0);
  const left = limits.reduce((sum, limit) => sum + limit, 0) - Math.max(...limits);
  const percent = left > 0 ? Math.round((total / left) * 100) : 0;
  if (percent <= 80) return [];
  const message = `with one node down the others would use ${percent} % of their ${resource}. Reduce the load, or raise their limits`;
  return [percent > 100 ? { level: 'blocker', message, override: 'low-capacity' } : { level: 'warning', message }];
}

/** Warns about small or even-sized clusters, where losing a node costs more. */
export const shape: Check = ({ members }) => {
  const size = members.length;
  if (size >= 3 && size % 2 === 1) return toVerdicts('shape', [], `${size} nodes`);
  const message =
    size === 1
      ? 'a single node: it cannot be upgraded or restarted without an interruption'
      : size === 2
        ? 'two nodes: parts of RabbitMQ that need a majority (Khepri, streams) stop while one is down'
        : `${size} nodes: an even number tolerates no more failures than ${size - 1}`;
  return toVerdicts('shape', [{ level: 'warning', message, lasting: 'structural' }], '');
};

/** Checks that the node can be drained. This needs another node, 3.8.8 or later, and a feature flag before 3.11. */
export const maintenance: Check = ({ members, flags = [] }, { nodes = [] }) => {
  const found = members
    .filter(({ name }) => nodes.includes(name))
    .flatMap(({ name, overview }): readonly RunFinding[] => {
      const blocker = (message: string): RunFinding => ({
        level: 'blocker',
        node: name,
        message,
        lasting: 'structural',
      });
      if (members.length === 1)
        return [blocker('is the only node: no other node can take over its clients and leaders')];
      const version = overview?.rabbitmq_version;
      if (version === undefined || compareVersions(version, '3.11.0') >= 0) return [];
      if (compareVersions(version, '3.8.8') < 0) return [blocker(`RabbitMQ ${version} has no maintenance mode`)];
      if (flags.some((flag) => flag.name === 'maintenance_mode_status' && flag.state === 'enabled')) return [];
      const turnOn = commandToType('enable_feature_flag', ['maintenance_mode_status']);
      return [blocker(`the feature flag maintenance_mode_status is off, but draining needs it: ${turnOn}`)];
    });
  return toVerdicts('maintenance', found, 'the node can be drained');
};

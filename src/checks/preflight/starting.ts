import { commandToType } from '../../advice.js';
import type { RunOptions } from '../../cluster/runs/run-options.js';
import { errorWithHint } from '../message-parts.js';
import type { StartingNode, StartOrder } from '../survey/start-order.js';
import { brokerFindings } from './reach.js';
import { type Check, type RunFinding, toVerdicts } from './verdict.js';

/** Checks for nodes about to be started, based only on their machines. */
export const startChecks = (nodes: readonly StartingNode[], order: StartOrder): Readonly<Record<string, Check>> => ({
  reach: (_, options) =>
    toVerdicts(
      'reach',
      nodes.flatMap((node) => reach(node, options)),
      'every machine is reachable over SSH, with root access',
    ),
  'last-down': () => toVerdicts('last-down', [...lastDown(nodes, order), ...copyAges(nodes, order)], orderText(order)),
  members: () => toVerdicts('members', unknownMembers(nodes), 'the members are known'),
  'stop-cluster': () => toVerdicts('stop-cluster', unfinished(nodes, order), 'no stop-cluster run is unfinished'),
});

/** With the operator's override, unreachable nodes are skipped and the others are started. */
function reach({ name, member, problem, probe }: StartingNode, options: RunOptions): readonly RunFinding[] {
  if (problem !== undefined) {
    return [{ level: 'blocker', node: name, message: errorWithHint(problem), override: 'unreached-node' }];
  }
  return brokerFindings({ name, machine: member.node.host.name, probe }, options);
}

/** No node can boot until one of the nodes that stopped last has booted. */
function lastDown(nodes: readonly StartingNode[], { khepri, last }: StartOrder): readonly RunFinding[] {
  const silent = nodes.filter(({ machine }) => machine === undefined).map(({ name }) => name);
  const others = nodes.map(({ name }) => name);
  if (khepri) {
    if (silent.length * 2 < nodes.length) return [];
    const message = `${silent.join(', ')} ${silent.length === 1 ? 'is' : 'are'} unreachable, and the other nodes are not a majority: with Khepri, none of them can boot`;
    return [{ level: 'blocker', message }];
  }
  if (nodes.some(({ runs }) => runs)) return [];
  if (silent.length > 0 && !last.some((name) => !silent.includes(name))) {
    const message = `the node that stopped last may be ${silent.join(' or ')}, which is unreachable: the other nodes cannot boot without it. Bring its machine back. ${forceBootWarning(silent)}`;
    return [{ level: 'blocker', message }];
  }
  if (last.length < 2) return [];
  const message = `${last.join(' and ')} each stopped last: the cluster was partitioned. Data written on only one side is lost when both start again`;
  return [{ level: 'warning', message: `${message}. ${forceBootWarning(others)}` }];
}

/** Warns if restored copies cannot start from the newest to the oldest. */
function copyAges(nodes: readonly StartingNode[], order: StartOrder): readonly RunFinding[] {
  const { restored, khepri } = order;
  const waiting = nodes.flatMap(({ machine }) => (machine?.copy?.isUnchanged ? [machine.copy.writtenAt] : []));
  if (nodes.length === 1 || waiting.length === 0) return [];
  if (lastDown(nodes, order).some(({ level }) => level === 'blocker')) return [];
  const silent = nodes.filter(({ machine }) => machine === undefined).map(({ name }) => name);
  if (silent.length > 0 && (khepri || restored !== undefined)) {
    const message = `the newest restored copy may be on an unreachable node: ${silent.join(', ')}. If the others start without it, replace that node instead of starting it`;
    return [{ level: 'warning', message }];
  }
  const isInOrder = ({ name, machine }: StartingNode) =>
    machine?.copy !== undefined &&
    (machine.copy.isUnchanged || name === restored?.forced || machine.copy.writtenAt >= Math.max(...waiting));
  if (restored !== undefined && nodes.every(isInOrder)) return [];
  const message =
    'a node was not restored or was started since, so the newest copy cannot start first, and replicas may crash or diverge. To be safe, stop all nodes and restore the data again';
  return [{ level: 'warning', message }];
}

function orderText({ khepri, together, last, source, restored }: StartOrder): string {
  if (restored !== undefined) return 'the data was restored: newer copies start before older ones';
  if (khepri) return 'metadata is in Khepri: the nodes start in parallel, because each waits for a majority';
  if (together)
    return 'no node stopped last, as after a power cut: the nodes start in parallel, because each waits for the others';
  const sourceText = {
    data: 'according to the data directories',
    record: 'according to the record of stop-cluster',
    unknown: 'presumably: the order was not recorded',
  }[source];
  return last.length === 0
    ? 'some nodes are running: the others can rejoin them'
    : `${last.join(', ')} stopped last and is started first, ${sourceText}`;
}

/** With Khepri only, no file lists the members, so the nodes would wait indefinitely for a member that was not named. */
function unknownMembers(nodes: readonly StartingNode[]): readonly RunFinding[] {
  const areKnown = nodes.some(
    ({ runs, machine }) => runs || (machine?.members.length ?? 0) > 0 || machine?.record !== undefined,
  );
  if (areKnown) return [];
  const message = `the member list is unknown, so only the named nodes are started. If there are more, list them all in the config file`;
  return [{ level: 'warning', message }];
}

function unfinished(nodes: readonly StartingNode[], { record }: StartOrder): readonly RunFinding[] {
  if (record === undefined || record.done) return [];
  if (record.upgrade !== undefined) {
    // A machine that was unreachable when the run ended still has the record.
    if (nodes.some(({ machine }) => machine !== undefined && machine.record?.run !== record.run)) return [];
    const message = `run ${record.run} of rolling-upgrade --all-at-once, by ${record.by}, stopped the cluster, and the nodes may have different versions. Resume or abort that run: ${commandToType('rolling-upgrade', ['status'])}`;
    return [{ level: 'blocker', message }];
  }
  const message = `run ${record.run} of stop-cluster, by ${record.by}, started ${record.begun}, has not finished: make sure that it is no longer running`;
  return [{ level: 'warning', message }];
}

/** The warning against force_boot, shown wherever a user might consider it. */
export const forceBootWarning = (others: readonly string[]): string =>
  `Do not use force_boot: a forced node does not wait for ${others.join(' and ') || 'the other nodes'}, so any newer data there is lost. It is only for nodes whose peers are permanently gone`;

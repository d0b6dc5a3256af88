import { commandToType } from '../../advice.js';
import type { ClusterNode } from '../../api/nodes.js';
import { getListeners } from '../../api/overview.js';
import { enableFlagsText } from '../../checks/features.js';
import { joinNames } from '../../checks/finding.js';
import { khepriObstacle } from '../../checks/flag-guard.js';
import { mayHaveOldQueues, uncheckedText } from '../../checks/old-queues.js';
import { compareVersions, losesFeature, seriesOf } from '../../versions/capabilities.js';
import { pluginChangesBetween } from '../../versions/config-rules.js';
import { hasKhepri } from '../../versions/khepri.js';
import { checkUpgradePath, pathWarnings } from '../../versions/upgrade-path.js';
import { flagsRequiredBefore } from '../../versions/version-requirements.js';
import type { Facts, Hop } from './facts.js';
import { type Finding, type Outcome, orPassed, type Subject, unknown } from './report.js';

/** RabbitMQ supports every hop. */
export function path(facts: Facts): readonly Outcome[] {
  const { from, to, running, hops } = facts;
  const highest = running.at(-1) ?? from;
  const judged = compareVersions(highest, to) > 0 ? [{ from: highest, to }] : hops;
  return orPassed(
    'path',
    judged.flatMap((hop) => judgeHop(hop, hasKhepri(facts))),
  );
}

function judgeHop({ from, to }: Hop, khepri: boolean): readonly Finding[] {
  const verdict = checkUpgradePath(from, to, { khepri });
  const blocker = (problem: string, advice: string): readonly Finding[] => [
    { check: 'path', level: 'blocker', message: `${from} → ${to} ${problem}`, objects: [], advice },
  ];
  const move = 'Check the value of --to, or move to another cluster: docs/move-to-another-cluster.md';
  switch (verdict.kind) {
    case 'downgrade':
      return blocker('is a downgrade, which RabbitMQ does not support', move);
    case 'illegal':
      return blocker(`is not supported: ${verdict.reason}`, move);
    case 'unknown':
      return blocker(
        `is unknown: this version of rabbitctl does not know RabbitMQ ${seriesOf(to)}`,
        'Update rabbitctl, or read the release notes for this hop.',
      );
    case 'legal':
      return pathWarnings(from, to).map((text) => ({
        check: 'path',
        level: 'warning',
        message: `for ${to}, ${text}`,
        objects: [],
      }));
  }
}

const checkedLater = 'HTTP does not show that, so enable_feature_flag checks it over SSH';

/** The stable and the required feature flags are on. `khepri` judges khepri_db. */
export function flags({ from, to, hops, running, flagMembers, flags: all }: Facts): readonly Outcome[] {
  const required = flagsRequiredBefore(from, hops[0]?.to ?? to);
  // While the nodes run two versions, the flags of the newer one cannot be enabled.
  const off = all
    .filter(({ name, state }) => state !== 'enabled' && name !== 'khepri_db')
    .filter(
      ({ name = '', state, stability }) =>
        required.includes(name) || (stability === 'stable' && state !== 'unavailable' && running.length === 1),
    );
  const found: Outcome[] = [];
  if (off.length > 0) {
    found.push({
      check: 'flags',
      level: from === to ? 'warning' : 'blocker',
      message: 'feature flags are off that must be on before an upgrade',
      objects: off.map(({ name = '' }) => ({ kind: 'feature_flag', name })),
      advice: enableFlagsText(
        off,
        flagMembers,
        mayHaveOldQueues(off, running.at(-1)) ? { unchecked: uncheckedText(checkedLater) } : {},
      ),
    });
  }
  const stops = hops.slice(1).map((hop) => hop.from);
  const later = `all stable feature flags must be enabled on ${stops.join(', ')} too. Check again after each hop`;
  return [...orPassed('flags', found), ...(stops.length > 0 ? [unknown('later-flags', later)] : [])];
}

/** Khepri is on before the hop that requires it, and enabling it deletes no messages. */
export async function khepri(facts: Facts): Promise<readonly Outcome[]> {
  const { api, hops, flagMembers } = facts;
  const hop = hops.find(({ from, to }) => flagsRequiredBefore(from, to).includes('khepri_db'));
  if (hop === undefined) return [];
  if (hasKhepri(facts)) return orPassed('khepri', []);
  const listeners = await getListeners(api);
  // For a later hop, the plugins count today, but not the versions.
  const withPlugin = flagMembers
    .filter(({ hasDelayedPlugin }) => hasDelayedPlugin)
    .map((one) => ({ ...one, version: hop.from }));
  const obstacle = withPlugin.length > 0 ? khepriObstacle(withPlugin) : undefined;
  const isNext = hop === hops[0];
  const next = isNext
    ? enableFlagsText([facts.flags.find(({ name }) => name === 'khepri_db') ?? { name: 'khepri_db' }], flagMembers)
    : `Enable it on ${hop.from}, and no earlier. That cannot be undone.`;
  const mayHaveMqtt = listeners.length === 0 || listeners.some(({ protocol }) => protocol?.includes('mqtt'));
  const retained = "enabling khepri_db deletes MQTT's retained messages, which HTTP cannot count";
  return [
    {
      check: 'khepri',
      level: isNext || obstacle !== undefined ? 'blocker' : 'warning',
      message: `${hop.to} keeps metadata only in Khepri, and khepri_db is off`,
      objects: [],
      advice: obstacle ?? next,
    },
    ...(mayHaveMqtt ? [unknown('retained-messages', retained)] : []),
  ];
}

/** Applies the plan's table of plugins. The exchange types show the delayed-message plugin even without statistics. */
export function plugins({ from, to, nodes, overview }: Facts): readonly Outcome[] {
  const changes = pluginChangesBetween(from, to);
  if (changes.length === 0) return [];
  const enabled = nodes.flatMap(({ enabled_plugins: names = [] }) => names);
  if (overview.exchange_types?.some(({ name }) => name === 'x-delayed-message'))
    enabled.push('rabbitmq_delayed_message_exchange');
  const areListed = nodes.every(({ enabled_plugins: names }) => names !== undefined);
  const found = changes.flatMap(({ plugin, since, level, problem }): Outcome | [] => {
    const message = `from ${since}, ${plugin} ${problem}`;
    if (enabled.includes(plugin)) return { check: 'plugins', level, message, objects: [] };
    return areListed ? [] : unknown('plugins', `${message}. A node does not list its plugins`);
  });
  return orPassed('plugins', found);
}

export function ramNodes({ from, to, nodes }: Facts): readonly Outcome[] {
  if (!losesFeature(from, to, 'ram_nodes')) return [];
  const objects = nodes.filter(({ type }) => type === 'ram').map(toSubject);
  if (objects.length === 0) return orPassed('ram-nodes', []);
  const advice = 'Make them disc nodes with change_cluster_node_type, or ask the provider of the cluster to do so.';
  return [{ check: 'ram-nodes', level: 'blocker', message: `${to} has no RAM nodes`, objects, advice }];
}

/** All nodes run, and with one version. */
export function nodes({ nodes: all, running: versions }: Facts): readonly Outcome[] {
  const found: Outcome[] = [];
  const down = all.filter(({ running }) => running === false);
  if (down.length > 0) {
    found.push({
      check: 'nodes',
      level: 'blocker',
      message: 'not all nodes run, so this report can lack transient queues and clients',
      objects: down.map(toSubject),
      advice: `Check again when they run. To see their state: ${commandToType('health')}`,
    });
  }
  if (versions.length > 1) {
    const message = `the nodes run ${versions.join(' and ')}: finish that upgrade first`;
    found.push({ check: 'nodes', level: 'warning', message, objects: [] });
  }
  const silent = all.flatMap(({ name = '', running, version }) => (running !== false && !version ? name : []));
  if (silent.length > 0) found.push(unknown('nodes', `the server does not report the version of ${joinNames(silent)}`));
  return orPassed('nodes', found);
}

const toSubject = ({ name = '' }: ClusterNode): Subject => ({ kind: 'node', name });

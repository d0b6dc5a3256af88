import { getListeners } from '../../api/overview.ts';
import { enableFlagsText } from '../../checks/features/features.ts';
import { khepriObstacle } from '../../checks/features/flag-guard.ts';
import { mayHaveOldQueues, uncheckedText } from '../../checks/features/old-queues.ts';
import { joinNames, messageOf, type Subject } from '../../checks/finding.ts';
import type { RunFinding, Verdict } from '../../checks/preflight/verdict.ts';
import { isKhepri, judgeFlags, judgeRamNodes, khepriOffText } from '../../checks/upgrade/cluster.ts';
import { withDelayedPlugin } from '../../checks/upgrade/config.ts';
import { finding } from '../../checks/upgrade/findings.ts';
import { judgePath } from '../../checks/upgrade/path.ts';
import { commandToType } from '../../text/advice.ts';
import { losesFeature } from '../../versions/capabilities.ts';
import { pluginChangesBetween } from '../../versions/config-rules.ts';
import { hasKhepri } from '../../versions/khepri.ts';
import { flagsRequiredBefore } from '../../versions/version-requirements.ts';
import { type Facts, hopName } from './facts.ts';
import { orPassed, unknown } from './report.ts';

/** RabbitMQ supports every hop. */
export function path(facts: Facts): readonly Verdict[] {
  const judged = judgePath(facts.running.at(-1) ?? facts.from, facts.hops, { khepri: hasKhepri(facts) });
  const move = 'Check the value of --to, or move to another cluster: docs/move.md';
  const update = 'Update rabbitctl, or read the release notes for this hop.';
  const found = judged.flatMap(({ to, verdict, blocker, untested, warnings }) =>
    blocker === undefined
      ? [...(untested ? [untested] : []), ...warnings].map((one) => ({
          ...one,
          problem: `for ${hopName(facts, to)}, ${one.problem}`,
        }))
      : { ...blocker, advice: verdict.kind === 'unknown' ? update : move },
  );
  return orPassed('path', found);
}

const checkedLater = 'HTTP does not show that, so enable_feature_flag checks it over SSH';

/** The stable and the required feature flags are on. `khepri` judges khepri_db. */
export function flags({ from, to, hops, running, flagMembers, flags: all }: Facts): readonly Verdict[] {
  const off = judgeFlags(all, hops[0] ?? { from, to }, running, from !== to).filter((flag) => !isKhepri(flag));
  const found: RunFinding[] = [];
  if (off[0] !== undefined) {
    found.push({
      level: off[0].level,
      problem: 'these feature flags are disabled, and must be enabled before an upgrade',
      objects: off.map(({ name = '' }) => ({ kind: 'feature_flag', name })),
      advice: enableFlagsText(
        off,
        flagMembers,
        mayHaveOldQueues(off, running.at(-1)) ? { unchecked: uncheckedText(checkedLater) } : {},
      ),
    });
  }
  const stops = hops.slice(1).map((hop) => hopName({ hops }, hop.from));
  const later = `all stable feature flags must be enabled on ${stops.join(', ')} too. Check again after each hop`;
  return [...orPassed('flags', found), ...(stops.length > 0 ? [unknown('later-flags', later)] : [])];
}

/** Khepri is on before the hop that requires it, and enabling it deletes no messages. */
export async function khepri(facts: Facts): Promise<readonly Verdict[]> {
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
    ? enableFlagsText([facts.flags.find(isKhepri) ?? { name: 'khepri_db' }], flagMembers)
    : `Enable it on ${hopName(facts, hop.from)}, and no earlier. That cannot be undone.`;
  const mayHaveMqtt = listeners.length === 0 || listeners.some(({ protocol }) => protocol?.includes('mqtt'));
  const retained = "enabling khepri_db deletes MQTT's retained messages, which HTTP cannot count";
  return [
    {
      check: 'khepri',
      level: isNext || obstacle !== undefined ? 'blocker' : 'warning',
      problem: khepriOffText(hop.to),
      advice: obstacle ?? next,
    },
    ...(mayHaveMqtt ? [unknown('retained-messages', retained)] : []),
  ];
}

/** Applies the plan's table of plugins. */
export function plugins({ from, to, nodes, overview }: Facts): readonly Verdict[] {
  const changes = pluginChangesBetween(from, to);
  if (changes.length === 0) return [];
  const listed = nodes.flatMap(({ enabled_plugins: names = [] }) => names);
  const enabled = withDelayedPlugin(listed, overview);
  const areListed = nodes.every(({ enabled_plugins: names }) => names !== undefined);
  const found = changes.flatMap(({ plugin, since, level, problem, advice, separator = ': ' }) => {
    const change = finding(level, `from ${since}, ${plugin} ${problem}`, advice, separator);
    if (enabled.includes(plugin)) return change;
    const doubt = `a node does not list its plugins. If ${plugin} is among them, this applies`;
    return areListed ? [] : unknown('plugins', `${doubt}: ${messageOf(change)}`);
  });
  return orPassed('plugins', found);
}

export function ramNodes({ from, to, nodes }: Facts): readonly Verdict[] {
  if (!losesFeature(from, to, 'ram_nodes')) return [];
  const { level, names } = judgeRamNodes(nodes, to);
  if (names.length === 0) return orPassed('ram-nodes', []);
  const advice =
    'Make them disc nodes with remove-node and add-node, or ask the provider of the cluster. change_cluster_node_type would delete their messages.';
  return [{ check: 'ram-nodes', level, problem: `${to} has no RAM nodes`, objects: names.map(toSubject), advice }];
}

/** All nodes run, and with one version. */
export function nodes({ nodes: all, running: versions }: Facts): readonly Verdict[] {
  const found: RunFinding[] = [];
  const down = all.filter(({ running }) => running === false);
  if (down.length > 0) {
    found.push({
      level: 'blocker',
      problem: 'not all nodes run, so this report can lack transient queues and clients',
      objects: down.map(({ name }) => toSubject(name)),
      advice: `Check again when they run. To see their state: ${commandToType('health')}`,
    });
  }
  if (versions.length > 1)
    found.push(finding('warning', `the nodes run ${versions.join(' and ')}`, 'finish that upgrade first', ': '));
  const silent = all.flatMap(({ name = '', running, version }) => (running !== false && !version ? name : []));
  if (silent.length > 0) found.push(unknown('nodes', `the server does not report the version of ${joinNames(silent)}`));
  return orPassed('nodes', found);
}

const toSubject = (name = ''): Subject => ({ kind: 'node', name });

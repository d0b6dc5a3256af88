import { notChecked, type RunFinding, toVerdicts, type Verdict } from '../../../checks/preflight/verdict.ts';
import { counted } from '../../../format/prose.ts';
import type { Selection } from '../../../run-options/migration.ts';
import { commandToType } from '../../../text/advice.ts';
import { hasFeature } from '../../../versions/capabilities.ts';
import { finding } from '../../vhosts/findings.ts';
import { smallDisks, smallMemory, unfitNodes } from '../../vhosts/node-room.ts';
import { knownPart, measuringBytes, measuringPrefix } from './speed.ts';
import type { MigrationSurvey } from './survey.ts';
import { convertedQueues, leastDiskBytes, type VhostPlan } from './vhost-plan.ts';

/** Checks that the nodes can carry out the plans. */
export function clusterVerdicts(
  survey: MigrationSurvey,
  plans: readonly VhostPlan[],
  { into, 'skip-federation': skipsFederation }: Selection,
): readonly Verdict[] {
  const seen = survey.nodes.every(({ disk_free }) => typeof disk_free === 'number');
  const diskBytes = plans.reduce((sum, plan) => sum + leastDiskBytes(plan), 0);
  const unsized = plans.filter(({ bytes }) => bytes === null);
  const unknown = unsized.map(({ name }) => notChecked(`the size of the backlog in ${name} is unknown`));
  const isMemoryKnown =
    !hasFeature(survey.version, 'quorum_messages_in_memory') && plans.every(({ messages }) => messages !== null);
  return [
    ...toVerdicts(
      'nodes',
      [...unfitNodes(survey), ...nodeWarnings(survey, plans)],
      'all nodes run without alarms',
      seen,
    ),
    ...toVerdicts('flags', missingFlag(survey), 'quorum queues are enabled'),
    ...toVerdicts(
      'plugins',
      [...missingPlugin(survey, 'rabbitmq_shovel'), ...(skipsFederation ? [] : federation(survey, into))],
      'the plugins are enabled',
    ),
    ...toVerdicts('authorisation', authorisation(survey, into), 'removing permissions stops clients from connecting'),
    ...toVerdicts('disk', [...smallDisks(survey, diskBytes), ...unknown], 'every disk has enough free space'),
    ...toVerdicts(
      'memory',
      [...smallMemory(survey, bytesInMemory(survey, plans)), ...(isMemoryKnown ? [] : unknown)],
      'the messages fit into memory',
    ),
    ...leftovers(survey),
  ];
}

/** False if a measurement would fail or could raise an alarm. */
export const canMeasure = (survey: MigrationSurvey): boolean =>
  [
    ...[unfitNodes(survey), missingFlag(survey), missingPlugin(survey, 'rabbitmq_shovel')],
    ...[smallDisks(survey, 2 * measuringBytes), smallMemory(survey, 2 * measuringBytes)],
  ].flat().length === 0;

function nodeWarnings(
  { nodes, hasStatistics, version }: MigrationSurvey,
  plans: readonly VhostPlan[],
): readonly RunFinding[] {
  const keepsClassic = plans.some(
    ({ queues }) => queues.length > 0 && queues.every(({ types }) => types?.to === 'classic'),
  );
  return [
    nodes.length < 3 &&
      !keepsClassic &&
      `the cluster has ${counted(nodes.length, 'node')}: a quorum queue needs 3 to survive the loss of one`,
    !hasStatistics && 'statistics are disabled, so alarms, partitions and consumers were not checked',
    !hasStatistics &&
      !hasFeature(version, 'connection_lookup_across_nodes') &&
      `RabbitMQ ${version} cannot close connections over HTTP without statistics: disconnect the clients yourself, or the run pauses when the downtime begins`,
  ].flatMap((problem) => (problem === false ? [] : [{ level: 'warning', problem }]));
}

function missingFlag({ disabledFlags }: MigrationSurvey): readonly RunFinding[] {
  const advice = `Enable it: ${commandToType('enable_feature_flag', ['quorum_queue'])}`;
  return finding(
    disabledFlags.includes('quorum_queue'),
    'blocker',
    'the feature flag quorum_queue is disabled',
    advice,
  );
}

/** `enabled_plugins` lacks a plugin that another one brought in, so the running applications count too. */
export function missingPlugin(
  { nodes, settings }: Pick<MigrationSurvey, 'nodes' | 'settings'>,
  plugin: string,
  alternative = plugin,
): readonly RunFinding[] {
  const advice = `Enable it: ${commandToType('plugins enable', [plugin], { 'all-nodes': true })}`;
  return nodes.flatMap(({ name = '', running, enabled_plugins = [], applications = [] }): readonly RunFinding[] => {
    const current = settings.find(({ node }) => node === name)?.applications ?? [];
    const present = [...enabled_plugins, ...applications.map((application) => application.name), ...current];
    if (running === false || present.includes(plugin) || present.includes(alternative)) return [];
    if (present.length > 0) return [{ level: 'blocker', node: name, problem: `${plugin} is not enabled`, advice }];
    const problem = `it has no statistics, so rabbitctl could not check that ${plugin} is enabled`;
    return [{ level: 'warning', node: name, problem }];
  });
}

function federation(survey: MigrationSurvey, into: string | undefined): readonly RunFinding[] {
  if (into === undefined) return [];
  if (hasFeature(survey.version, 'quorum_federation_from_classic'))
    return missingPlugin(survey, 'rabbitmq_federation', 'rabbitmq_queue_federation');
  const problem = `RabbitMQ ${survey.version} cannot federate quorum queues: consumers in ${into} get the old queues' messages only when you finish the migration`;
  return [{ level: 'warning', problem }];
}

const authorisation = ({ settings }: MigrationSurvey, into: string | undefined): readonly RunFinding[] =>
  settings.flatMap(({ node, problem, externalAuthorisation: external = [] }): readonly RunFinding[] => {
    if (problem !== undefined) {
      const advice = 'If LDAP, HTTP or OAuth 2 authorises clients, stop these clients yourself.';
      return [{ level: 'warning', node, problem: `its settings could not be read: ${problem}`, advice }];
    }
    if (external.length === 0) return [];
    const found = `authorises clients through ${external.join(', ')}, so removing permissions does not stop them from connecting`;
    if (into === undefined) {
      const advice = 'Move the queues to a new virtual host with --into.';
      return [{ level: 'blocker', rule: 'selection', node, problem: found, advice }];
    }
    const advice = `Give the clients access to ${into} in that backend, and end their access to the old virtual host before you finish.`;
    return [{ level: 'warning', node, problem: found, advice }];
  });

/** A quorum queue has an index entry for each message. Before 3.10 it also holds the bodies, unless it has a limit. */
const bytesInMemory = ({ version }: MigrationSurvey, plans: readonly VhostPlan[]): number =>
  plans.flatMap(convertedQueues).reduce((sum, queue) => {
    const hasLimit = Object.keys({ ...queue.arguments, ...queue.after.definition }).some((key) =>
      key.includes('max-in-memory-'),
    );
    return (
      sum +
      32 * knownPart([queue], 'messages') +
      (hasLimit || !hasFeature(version, 'quorum_messages_in_memory') ? 0 : knownPart([queue], 'bytes'))
    );
  }, 0);

const leftovers = ({ vhostNames }: MigrationSurvey): readonly Verdict[] =>
  vhostNames
    .filter((name) => name.startsWith(measuringPrefix))
    .map((name) => ({
      check: 'speed',
      level: 'warning',
      problem: `virtual host ${name} holds the test messages of another measurement`,
      advice: `If that measurement has ended, delete the virtual host: ${commandToType('delete_vhost', [name])}`,
    }));

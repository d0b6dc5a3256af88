import {
  type Channel,
  type ClientConnection,
  type Consumer,
  channelItems,
  inVhost,
  listClientConnections,
} from '../../../api/connections.ts';
import { listFeatureFlags } from '../../../api/feature-flags.ts';
import { type LimitValues, listVhostLimits } from '../../../api/limits.ts';
import { type ClusterNode, listNodes } from '../../../api/nodes.ts';
import { hasReadOnlyOperatorPolicies, hasStatisticsDisabled } from '../../../api/overview.ts';
import { listParameters } from '../../../api/parameters.ts';
import type { Permission } from '../../../api/permissions.ts';
import { whoAmI } from '../../../api/users.ts';
import { checkVhost, defaultQueueTypeOf, listVhosts } from '../../../api/vhosts.ts';
import { collectItems } from '../../../async/items.ts';
import { askEach } from '../../../checks/facts/node-queries.ts';
import { loggedFeatures } from '../../../checks/features/features.ts';
import { environmentOf } from '../../../checks/nodes/listeners.ts';
import { type BootSurvey, bootSettingsOf, surveyBootDefinitions } from '../../../checks/survey/boot-definitions.ts';
import { joinFiles, nextBootFiles, readSettingsOnNode } from '../../../checks/survey/next-boot.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import { demandVhostMetadata } from '../../../cluster/vhosts.ts';
import type { VhostObjects } from '../../../queues/quorum/convert.ts';
import { relaxedCheckSetting } from '../../../queues/quorum/redeclaration.ts';
import type { Routes } from '../../../queues/rules/routes.ts';
import type { Withheld } from '../../../queues/withheld-messages.ts';
import { figuresByTool } from '../../../status/node-figures.ts';
import { authBackends, isInternalBackend } from '../../../versions/auth-backends.ts';
import { hasFeature } from '../../../versions/capabilities.ts';
import { permitOf, type Setting, settingsOf, settingsOfTerms } from '../../../versions/config-settings.ts';
import { isDenied } from '../../../versions/version-requirements.ts';
import { dropsWhileKeptOut, entersAs } from '../../vhosts/link-uris.ts';
import type { SampledBacklog } from '../../vhosts/oversized-messages.ts';
import { type Endpoint, listEndpoints } from './nservicebus.ts';
import { readVhostObjects } from './vhost-objects.ts';

/** The facts that a migration is planned from. */
export interface MigrationSurvey {
  readonly cluster: string;
  readonly version: string;
  /** The user that rabbitctl logs in as. */
  readonly user: string;
  /** Without statistics, sizes, consumers, alarms and partitions are unknown. */
  readonly hasStatistics: boolean;
  readonly hasReadOnlyOperatorPolicies?: boolean;
  readonly nodes: readonly ClusterNode[];
  readonly settings: readonly NodeSettings[];
  readonly disabledFlags: readonly string[];
  /** All virtual hosts of the cluster. */
  readonly vhostNames: readonly string[];
  readonly vhosts: readonly VhostSurvey[];
  readonly boot?: BootSurvey;
  /** The nodes that run with the relaxed check, and whose files do not have it. */
  readonly relaxedUntilBoot?: readonly string[];
  /** The nodes that permit global prefetch and have logged its use, each with the day. */
  readonly globalPrefetch?: { readonly logged: readonly string[]; readonly unread: BootSurvey['unread'] };
}

/** A running node's settings, or the `problem` that hid them. */
export interface NodeSettings {
  readonly node: string;
  readonly problem?: string;
  /** The backends that grant access without the permissions of RabbitMQ's own database. */
  readonly externalAuthorisation?: readonly string[];
  readonly relaxedCheck?: boolean;
  readonly permitsGlobalQos?: boolean | undefined;
  /** The policies that a new virtual host gets, as an Erlang term. */
  readonly defaultPolicies?: string;
  readonly maxBodyBytes?: number | undefined;
  readonly maxMessageBytes?: number | undefined;
  /** The running applications that have settings. Unlike the statistics, they include a plugin that was just enabled. */
  readonly applications?: readonly string[];
}

export interface VhostSurvey extends VhostObjects {
  readonly withheld?: readonly Withheld[];
  /** Empty if the shovels of this version drop no message for its size. */
  readonly backlogs?: readonly SampledBacklog[];
  readonly name: string;
  readonly defaultQueueType: string | undefined;
  readonly permissions: readonly Permission[];
  readonly routes: Routes;
  readonly limits: LimitValues;
  readonly connections: readonly ClientConnection[];
  readonly channels: readonly Channel[];
  readonly consumers: readonly Consumer[];
  /** The connected endpoints of NServiceBus. */
  readonly endpoints?: readonly Endpoint[];
  /** Names of the shovels that read from an exchange and have an end in this virtual host. */
  readonly exchangeShovels?: readonly string[];
  /** Shovels and federation upstreams that connect inside a node with rabbitctl's login. */
  readonly linksWithOwnLogin?: readonly { readonly name: string }[];
}

/** Surveys one virtual host, or all. Only reads. Throws API errors, and DataError if the virtual host does not exist. */
export async function takeMigrationSurvey(cluster: Cluster, only: string | undefined): Promise<MigrationSurvey> {
  const { api } = cluster;
  if (only !== undefined) await checkVhost(api, only);
  const nodes = await listNodes(api, nodeColumns);
  // The overview adds up the whole cluster, so it is read only in doubt.
  const hasStatistics = nodes.some(({ mem_used }) => mem_used !== undefined) || !(await hasStatisticsDisabled(api));
  const [{ rabbitmq }, user, flags, all, limits, connections, channels, parameters, isReadOnly] = await Promise.all([
    cluster.version(),
    whoAmI(api),
    listFeatureFlags(api),
    listVhosts(api),
    listVhostLimits(api, only),
    // The list of one virtual host comes from the statistics, which lack a new connection.
    listClientConnections(api),
    hasStatistics ? collectItems(channelItems(api, ['name', 'vhost', 'global_prefetch_count'], only)) : [],
    // A link of another virtual host may enter this one.
    listParameters(api),
    hasReadOnlyOperatorPolicies(api),
  ]);
  const selected = all.filter(({ name }) => only === undefined || name === only);
  for (const vhost of selected) demandVhostMetadata(vhost, rabbitmq);
  const names = selected.map(({ name = '' }) => name);
  const [settings, endpoints, objects] = await Promise.all([
    readSettings(cluster, nodes),
    hasStatistics && connections.some(inVhost(only)) ? listEndpoints(api, only) : [],
    readVhostObjects(api, names, { version: rabbitmq, hasStatistics }),
  ]);
  const vhosts = objects.map((found, at): VhostSurvey => {
    const isOwn = inVhost(found.name);
    return {
      ...found,
      defaultQueueType: defaultQueueTypeOf(selected[at] ?? {}),
      limits: limits.find(isOwn)?.value ?? {},
      connections: connections.filter(isOwn),
      endpoints: endpoints.filter(isOwn),
      channels: channels.filter(isOwn),
      linksWithOwnLogin: parameters.filter((one) => entersAs(one, found.name, user)).map(({ name = '' }) => ({ name })),
      exchangeShovels: parameters.filter((one) => dropsWhileKeptOut(one, found.name)).map(({ name = '' }) => name),
    };
  });
  return {
    cluster: cluster.name,
    version: rabbitmq,
    user,
    hasStatistics,
    settings,
    vhosts,
    nodes: hasStatistics ? nodes : await withFigures(cluster, nodes),
    hasReadOnlyOperatorPolicies: isReadOnly,
    disabledFlags: flags.filter(({ state }) => state !== 'enabled').map(({ name = '' }) => name),
    vhostNames: all.map(({ name = '' }) => name),
  };
}

/** Adds the facts that need SSH. A machine that cannot be read is listed as unread. */
export async function withMachineFacts(cluster: Cluster, survey: MigrationSurvey): Promise<MigrationSurvey> {
  const { version, settings, nodes } = survey;
  const members = (await cluster.members()).flatMap((node) =>
    settings.filter((own) => own.node === node.name).map((own) => ({ ...own, name: node.name, node })),
  );
  const logging = members.filter(
    ({ permitsGlobalQos }) =>
      hasFeature(version, 'deprecated_features') && (permitsGlobalQos ?? !isDenied('global_qos', version)),
  );
  const logs = await askEach(logging, async (member) => {
    const files = nodes.find(({ name }) => name === member.name)?.log_files ?? [`/var/log/rabbitmq/${member.name}.log`];
    return (await loggedFeatures(member, 'rabbitmq-server', files))
      .filter(({ name }) => name === 'global_qos')
      .map(({ day }) => (day === undefined ? member.name : `${member.name} on ${day}`));
  });
  const next = await askEach(members, async (member) => {
    const onDisk = await readSettingsOnNode(member, nodes.find(({ name }) => name === member.name)?.config_files);
    const all = settingsOf(joinFiles(nextBootFiles(onDisk)));
    return [{ ...member, boot: bootSettingsOf(all), staysRelaxed: relaxesCheck(all) }];
  });
  const { files, unread } = await surveyBootDefinitions(next.found);
  const unknown = next.unchecked.map(({ node: { name }, error }) => ({
    node: name,
    reason: `its settings are unknown, so it may import definitions at each start: ${error.message}`,
  }));
  return {
    ...survey,
    boot: { files, unread: [...unread, ...unknown] },
    relaxedUntilBoot: next.found.filter((one) => one.relaxedCheck && !one.staysRelaxed).map(({ name }) => name),
    globalPrefetch: {
      logged: logs.found,
      unread: logs.unchecked.map(({ node, error }) => ({ node: node.name, reason: error.message })),
    },
  };
}

/** The settings that an upgrade gives the nodes before their migration begins. */
export type PlannedSettings = Pick<NodeSettings, 'relaxedCheck' | 'permitsGlobalQos'>;

export const plannedSettingsOf = (settings: readonly Setting[]): PlannedSettings => ({
  ...(relaxesCheck(settings) && { relaxedCheck: true }),
  ...(permitOf(settings, 'global_qos') === false && { permitsGlobalQos: false }),
});

/** Forecasts the survey of nodes that run with these settings. Only the check of global prefetch reads the channels. */
export function withPlannedSettings(survey: MigrationSurvey, planned: PlannedSettings = {}): MigrationSurvey {
  return {
    ...survey,
    settings: survey.settings.map((own) => ({ ...own, ...planned })),
    ...(planned.relaxedCheck && { relaxedUntilBoot: [] }),
    ...(planned.permitsGlobalQos === false && {
      globalPrefetch: { logged: [], unread: [] },
      vhosts: survey.vhosts.map((vhost) => ({ ...vhost, channels: [] })),
    }),
  };
}

const relaxesCheck = (settings: readonly Setting[]): boolean => relaxedCheckIn(settings) === 'true';

export const relaxedCheckIn = (settings: readonly Setting[]): string | undefined =>
  settings.findLast(({ name }) => [relaxedCheckSetting, relaxedCheckKey].includes(name))?.value;

export const relaxedCheckKey = 'rabbit.quorum_relaxed_checks_on_redeclaration';

const nodeColumns = [
  ...['name', 'running', 'being_drained', 'partitions', 'enabled_plugins', 'applications', 'log_files', 'config_files'],
  ...['mem_used', 'mem_limit', 'mem_alarm', 'disk_free', 'disk_free_limit', 'disk_free_alarm'],
];

/** Adds memory and disk from the node tool. The checks report a node that still lacks them. */
async function withFigures(cluster: Cluster, nodes: readonly ClusterNode[]): Promise<readonly ClusterNode[]> {
  const { found } = await askEach(
    (await cluster.members()).filter(({ name }) => nodes.some((node) => node.name === name && node.running)),
    async (node): Promise<ClusterNode[]> => [{ name: node.name, ...(await figuresByTool(node)) }],
    () => undefined,
  );
  return nodes.map((node) => ({ ...node, ...found.find(({ name }) => name === node.name) }));
}

export async function readSettings(cluster: Cluster, nodes: readonly ClusterNode[]): Promise<readonly NodeSettings[]> {
  const stopped = nodes.filter(({ running }) => running === false).map(({ name }) => name);
  const { found } = await askEach(
    (await cluster.members()).filter(({ name }) => !stopped.includes(name)),
    async (node) => [parseSettings(node.name, await environmentOf({ node, name: node.name }))],
    ({ name }, { message }): NodeSettings => ({ node: name, problem: message }),
  );
  return found;
}

/** Extracts the settings from a node's environment, which holds secrets and is not kept. */
export function parseSettings(node: string, environment: string): NodeSettings {
  const settings = settingsOfTerms(environment);
  const read = (wanted: string) => settings.find(({ name }) => name === wanted)?.value ?? '';
  const backends = authBackends(settings).flatMap(({ authorisers }) => authorisers);
  if (backends.length === 0) return { node, problem: 'its environment does not show auth_backends' };
  return {
    node,
    externalAuthorisation: backends.filter((backend) => !isInternalBackend(backend)),
    relaxedCheck: read(relaxedCheckKey) === 'true',
    permitsGlobalQos: permitOf(settings, 'global_qos'),
    defaultPolicies: read('rabbit.default_policies'),
    maxBodyBytes: Number(read('rabbitmq_management.max_http_body_size')) || undefined,
    maxMessageBytes: Number(read('rabbit.max_message_size')) || undefined,
    applications: [...new Set(settings.map(({ name }) => name.replace(/\..*/, '')))],
  };
}

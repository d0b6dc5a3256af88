import { ProxyFailed } from '../api/errors.ts';
import type { ManagementApi } from '../api/management-api.ts';
import type { Queue } from '../api/queues.ts';
import { systemClock } from '../async/clock.ts';
import { checkChannelLimits } from '../checks/applications/channel-limit.ts';
import { hiddenVhosts } from '../checks/facts/missing-data.ts';
import { eachNode } from '../checks/facts/node-queries.ts';
import { membersUnlessSlow } from '../checks/facts/silent-nodes.ts';
import {
  answering,
  askedDirectly,
  askNodesVia,
  inScope,
  membersOf,
  type NodeAnswers,
  notAsked,
  rowOf,
  type Snapshot,
} from '../checks/facts/snapshot.ts';
import { checkDeprecatedFeatures, checkFeatureFlags } from '../checks/features/features.ts';
import { type CheckName, mergeOutcomes, type Outcome, type Thresholds } from '../checks/finding.ts';
import { checkInventory, withoutSymptoms } from '../checks/inventory/inventory.ts';
import { checkFederation, checkShovels } from '../checks/inventory/links.ts';
import { checkClocks } from '../checks/machine/clock.ts';
import { withDiskUse } from '../checks/machine/disk-use.ts';
import { checkMemoryLimits } from '../checks/machine/memory-limit.ts';
import { withAlarmDetails } from '../checks/nodes/alarm-details.ts';
import { checkCertificates } from '../checks/nodes/certificates.ts';
import { checkClusterIds } from '../checks/nodes/cluster-id.ts';
import { checkListeners } from '../checks/nodes/listeners.ts';
import { checkMembership } from '../checks/nodes/membership.ts';
import { checkChurn, checkResources } from '../checks/nodes/resources.ts';
import { checkVersions } from '../checks/nodes/versions.ts';
import { checkVhostsOfCluster, withVhostsFirst } from '../checks/nodes/vhosts.ts';
import { balanceChecks } from '../checks/queue-health/balance.ts';
import { checkNamedQueues, type NamedQueues } from '../checks/queue-health/named-queues.ts';
import { checkQueues } from '../checks/queue-health/queues.ts';
import { checkMetadataStore, checkQuorumOfNodes } from '../checks/queue-health/quorum.ts';
import { checkUnroutable } from '../checks/topology/unroutable.ts';
import type { Cluster, Node } from '../cluster/cluster.ts';
import { addressOfCluster } from '../cluster/load-balancer.ts';
import type { GivenUp } from '../cluster/stored-runs/given-up.ts';
import { thresholdNames } from '../config/health-thresholds.ts';
import { CheckFailed, NotPermitted, TimedOut, Unavailable } from '../errors.ts';
import { unlessLocalFailure } from '../system/local-failure.ts';
import { advisingThrough } from '../text/advice.ts';
import { accessFindings } from './access.ts';
import { factsForCauses, withCauses } from './causes.ts';
import { findRuns, runUnderWay, withRunAdvice } from './current-run.ts';
import { findGivenUp, givenUpOnMachines, withGivenUp } from './given-up.ts';
import { checkConnectionLimits, checkLockOut, withMigrationAdvice } from './lock-out.ts';
import { withClients } from './name-clients.ts';
import { membersFirst, overlookedNodes, unseenCluster, withToolViews } from './other-views.ts';
import { type HealthReport, healthReport, type NodeHealth } from './report.ts';
import { withShovelErrors } from './shovel-errors.ts';
import { withToolFigures } from './without-statistics.ts';

/** The checks of each function. A function is not called if all its checks are skipped. */
const groups: readonly (readonly [readonly CheckName[], (snapshot: Snapshot) => Promise<Outcome>])[] = [
  [['reach', 'members', 'running', 'partitions', 'maintenance'], checkMembership],
  [['alarms', 'memory', 'disk', 'file-descriptors'], checkResources],
  [['memory-limit'], checkMemoryLimits],
  [['listeners'], (snapshot) => checkListeners(askedDirectly(snapshot))],
  [['vhosts'], checkVhostsOfCluster],
  [['leaders', 'mirrors', 'leases', 'queue-length', 'unacknowledged', ...balanceChecks], checkQueues],
  [['unroutable'], checkUnroutable],
  [['shovels'], (snapshot) => checkShovels({ ...snapshot, sleep: systemClock.sleep })],
  [['federation'], (snapshot) => checkFederation({ ...snapshot, sleep: systemClock.sleep })],
  [['inventory'], checkInventory],
  [['quorum'], checkQuorumOfNodes],
  [['metadata-store'], (snapshot) => eachNode(askedDirectly(snapshot), 'metadata-store', checkMetadataStore)],
  [['metadata-store'], (snapshot) => checkClusterIds(askedDirectly(snapshot))],
  [['connection-churn', 'channel-churn'], checkChurn],
  [['channel-limit'], checkChannelLimits],
  [['feature-flags'], checkFeatureFlags],
  [['deprecated-features'], checkDeprecatedFeatures],
  [['certificates'], (snapshot) => checkCertificates(askedDirectly(snapshot))],
  [['versions'], checkVersions],
  [['clock'], (snapshot) => checkClocks(askedDirectly(snapshot))],
];

export interface HealthOptions {
  readonly limits: Thresholds;
  readonly skip: readonly string[];
  readonly apiOnly: boolean;
  readonly vhosts?: Snapshot['vhosts'];
  readonly queues?: NamedQueues | undefined;
  /** Asks the machines why a node is down or apart, and what fills a disk. That can take longer than a monitoring system waits. */
  readonly diagnoses?: boolean;
  readonly onQueue?: Snapshot['onQueue'];
  /** Gets the result of `Snapshot.queueList`. */
  readonly onListed?: (queues: readonly Queue[] | undefined) => void;
}

/**
 * Queries all nodes in parallel and changes nothing. A node that does not answer becomes a finding.
 * Throws NotPermitted if every node refuses access, ProxyFailed if the proxy lets no request through, LocalFailure,
 * and errors for invalid settings.
 */
export async function takeHealth(cluster: Cluster, options: HealthOptions): Promise<HealthReport> {
  const entry = addressOfCluster(cluster);
  const known = await everyNode(cluster);
  const report = await checkNodes(cluster, known ?? cluster.nodes, entry, options);
  // A busy cluster lists its members late, and the config file may lack some.
  const names = report.nodes.map(({ name }) => name);
  return known || names.length <= cluster.nodes.length
    ? report
    : checkNodes(cluster, await cluster.named(names), entry, options);
}

/** Like `takeHealth`, for a caller that knows the nodes and the result of `addressOfCluster`. */
export function checkNodes(...given: Parameters<typeof judgeNodes>): Promise<HealthReport> {
  return unlessLocalFailure(() => judgeNodes(...given));
}

async function judgeNodes(
  cluster: Cluster,
  known: readonly Node[],
  entry: ManagementApi | undefined,
  options: HealthOptions,
  onMachines?: GivenUp,
): Promise<HealthReport> {
  const { limits, apiOnly, vhosts, queues, diagnoses = false } = options;
  const skip = skippedChecks(options);
  const named: typeof groups = queues ? [[['queues', 'consumers'], (all) => checkNamedQueues(all, queues)]] : [];
  const all = [...known, ...(await overlookedNodes(cluster, known))];
  const asked = await askNodesVia(all, entry, async (answers) =>
    apiOnly ? answers : withToolViews(answers, !diagnoses),
  );
  const recorded = onMachines ?? (await findGivenUp(asked));
  const givenUp = recorded?.nodes ?? [];
  const nodes = await withToolFigures(membersFirst(asked.filter(({ name }) => !givenUp.includes(name))), apiOnly, skip);
  throwIfNoneCanBeAsked(nodes);
  const [first] = answering(nodes);
  // A command for the cluster must not go to a node that runs apart from it.
  using _route = advisingThrough(known.some(({ name }) => name === first?.name) ? undefined : first?.name);
  const wanted = [...named, ...groups].filter(([checks]) => checks.some((check) => !skip.includes(check)));
  let hidden: Promise<readonly string[]> | undefined;
  const snapshot: Snapshot = {
    cluster,
    limits,
    nodes,
    apiOnly,
    hasNotes: diagnoses,
    sleep: systemClock.sleep,
    onQueue: options.onQueue,
    queueList: wanted.some(([, check]) => check === checkQueues) ? Promise.withResolvers() : undefined,
    vhosts,
    hiddenVhosts: async (scope = { vhosts }) => {
      hidden ??= hiddenVhosts(first?.node.api ?? cluster.api);
      return (await hidden).filter((vhost) => inScope(scope)({ vhost }));
    },
  };
  const stored = findRuns(nodes);
  const [runs, ...outcomes] = await Promise.all([
    stored,
    checkConnectionLimits(snapshot, stored),
    ...wanted.map(([, check]) => check(snapshot)),
  ]);
  options.onListed?.(await snapshot.queueList?.promise);
  const others = mergeOutcomes([...outcomes, { found: [], notChecked: notAsked(nodes) }]);
  const { found, notChecked, notes = [] } = mergeOutcomes([checkLockOut(runs, others), others]);
  const facts = await factsForCauses(found, { ...snapshot, nodes: asked }, { skipped: skip, diagnoses, givenUp });
  const record = recorded ?? givenUpOnMachines(facts);
  // While the survivor is down, the checks may have judged the second cluster of the nodes that it gave up.
  if (answering(nodes).some(({ name }) => record?.nodes.includes(name)))
    return judgeNodes(cluster, known, entry, options, record);
  const [repair] = facts.flatMap(({ machine }) => (machine?.repair ? runUnderWay(machine.repair) : []));
  const explained = withoutSymptoms(diagnoses ? await withCauses(found, snapshot, facts, skip) : found);
  const measurable = options.diagnoses && !skip.includes('alarms') ? nodes : [];
  const measured = await Promise.all(explained.map((finding) => withDiskUse(finding, measurable)));
  const attributed = await Promise.all(
    measured.map(async (one) =>
      diagnoses && !skip.includes(one.check)
        ? withShovelErrors(await withClients(await withAlarmDetails(one, snapshot), snapshot), snapshot)
        : one,
    ),
  );
  const advised = withVhostsFirst(attributed).map((one) => withMigrationAdvice(withRunAdvice(one, runs), runs));
  const unseen = unseenCluster(nodes).notChecked;
  const outcome = {
    notes: diagnoses ? notes : [],
    found: [
      ...(await accessFindings(snapshot, notChecked, skip)),
      ...withGivenUp(advised, { record, repair, facts, asked }),
    ],
    notChecked: [...unseen, ...notChecked.filter(({ check }) => !unseen.some((one) => one.check === check))],
  };
  return healthReport({
    cluster: cluster.name,
    nodes: healthOfNodes(nodes),
    first,
    outcome,
    skipped: skip,
    run: repair ?? runs.run,
  });
}

/** The checks that the user has skipped, switched off by their threshold, or not asked for. */
export function skippedChecks({ skip, limits, queues, diagnoses }: HealthOptions): readonly string[] {
  const off = [...skip, ...thresholdNames.filter((name) => limits[name].warning === undefined)];
  const onlyNotes = thresholdNames.filter((name) => limits[name].warning === Number.POSITIVE_INFINITY);
  const listsQueues = ['leaders', 'mirrors', 'queue-length', 'unacknowledged'].some((check) => !off.includes(check));
  return [
    ...off,
    // A monitoring system gets no notes, and notes alone are not worth a list of all queues.
    ...onlyNotes.filter((check) => !diagnoses || (balanceChecks.some((one) => one === check) && !listsQueues)),
    ...(listsQueues ? [] : ['unaccounted', 'full']),
    // It shares the login of that check, and must not cause one by itself.
    ...(off.includes('clock') ? ['memory-limit'] : []),
    ...(queues ? [] : ['queues']),
    ...(queues?.minConsumers ? [] : ['consumers']),
  ];
}

/** Returns the nodes of the config file plus, if any node answers, the members. Undefined if their list is slow. */
async function everyNode(cluster: Cluster): Promise<readonly Node[] | undefined> {
  const named = () => cluster.nodes.filter(({ name }) => name.includes('@'));
  try {
    const members = await membersUnlessSlow(cluster);
    return members && [...new Map([...members, ...named()].map((node) => [node.name, node])).values()];
  } catch (error) {
    // Refused logins, timeouts and nodes that the node tool finds down are reported per node later.
    const nodeErrors = [Unavailable, NotPermitted, TimedOut, CheckFailed];
    if (!nodeErrors.some((Kind) => error instanceof Kind)) throw error;
    return named().length > 0 ? named() : cluster.nodes;
  }
}

/** A refused login and a proxy's failure say nothing about the nodes. */
function throwIfNoneCanBeAsked(nodes: readonly NodeAnswers[]): void {
  const [first] = nodes;
  const isKeptOut = nodes.every(({ problem }) => problem instanceof NotPermitted || problem instanceof ProxyFailed);
  if (isKeptOut && first?.problem !== undefined) throw first.problem;
}

function healthOfNodes(nodes: readonly NodeAnswers[]): readonly NodeHealth[] {
  const members = membersOf(nodes);
  const names = [...new Set([...members, ...nodes.map(({ name }) => name)])].toSorted();
  return names.map((name) => {
    const own = nodes.find((node) => node.name === name);
    const row = rowOf(name, nodes);
    return {
      name,
      running: !own?.isBooting && (row !== undefined || own?.answersWhoami === true),
      answers: own?.view !== undefined && own.indirect === undefined,
      version: own?.overview?.rabbitmq_version,
      erlang: own?.overview?.erlang_version,
      memory: { used: row?.mem_used, limit: row?.mem_limit },
      disk: { free: row?.disk_free, limit: row?.disk_free_limit },
      fileDescriptors: { used: row?.fd_used, limit: row?.fd_total },
    };
  });
}

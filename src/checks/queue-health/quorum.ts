import { healthCheckIfSupported } from '../../api/health.ts';
import { path } from '../../api/management-api.ts';
import type { Queue } from '../../api/queues.ts';
import { asRecord } from '../../api/shapes.ts';
import { hasNotConnected } from '../../cluster/tool-connection.ts';
import { mayFilterHealthChecks, wholeHealthCheck } from '../../cluster/visibility.ts';
import { CheckFailed, NotPermitted } from '../../errors.ts';
import { listPlacements } from '../../queues/queue-replicas.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { objectKey } from '../../text/object-key.ts';
import { hiddenVhosts, hiddenVhostsReason } from '../facts/missing-data.ts';
import {
  askNodeTool,
  askNodeToolOrThrow,
  eachNode,
  failedServerCheck,
  firstNode,
  type NamedNode,
  runsWith,
} from '../facts/node-queries.ts';
import { answering, askedDirectly, membersOf, rowOf, type Snapshot } from '../facts/snapshot.ts';
import { type HealthFinding, joinQueueNames, mergeOutcomes, type Outcome, queueSubjects } from '../finding.ts';
import { replicaAdvice, withMembers } from './replica-commands.ts';
import { stillThere } from './second-look.ts';

/**
 * Finds queues, streams and RabbitMQ components that lose their majority without this node. Cases that waiting cannot
 * fix are reported separately. Calls `placements` only if a queue is critical. `confirm` selects among the others.
 * `canGrow` says whether the commands that add replicas can be advised now. The caller reports hidden virtual hosts.
 */
export async function checkQuorum(
  member: NamedNode,
  members: readonly string[],
  placements: Placements = listPlacements,
  confirm = async (degraded: readonly CriticalQueue[]) => degraded,
  canGrow = (_queues: readonly Queue[]) => true,
): Promise<readonly HealthFinding[]> {
  const critical = await visibleCritical(member);
  if (critical.length === 0) return [];
  const queues = await placements(member.node);
  const structural = underReplicated(critical, queues, members);
  const isStructural = new Set(structural);
  const degraded = await confirm(critical.filter((queue) => !isStructural.has(queue)));
  const finding = { check: 'quorum', level: 'warning', node: member.name } as const;
  const found: HealthFinding[] = [];
  if (structural.length > 0) {
    const problem = `queues have too few replicas to stay available without this node: ${joinQueueNames(structural)}`;
    const isListed = ({ vhost, name }: Queue) => structural.some((one) => one.vhost === vhost && one.name === name);
    const advice = canGrow(queues.filter(isListed))
      ? lines(...replicaAdvice(withMembers(structural, queues, members), members))
      : 'First bring back the nodes and replicas that are down: a queue without a majority cannot get more replicas. health then prints the commands that add them.';
    found.push({ ...finding, lasting: 'structural', objects: queueSubjects(structural), problem, advice });
  }
  if (degraded.length > 0) {
    const problem = `queues would lose their majority without this node: ${joinQueueNames(degraded.toSorted(byName))}`;
    const advice = `Their other replicas are down or behind: bring those back, and stop no other node until then.\nTo find them: ${commandToType('doctor')}`;
    found.push({ ...finding, lasting: 'transient', objects: queueSubjects(degraded), problem, advice });
  }
  return found;
}

/** Each node has its own order, and a report merges only equal texts. The parts of RabbitMQ come last. */
const byName = (a: CriticalQueue, b: CriticalQueue): number =>
  Number(a.vhost === '') - Number(b.vhost === '') || a.vhost.localeCompare(b.vhost) || a.name.localeCompare(b.name);

type Placements = typeof listPlacements;

/** Runs `checkQuorum` on each node. The nodes share one list of queues. */
export async function checkQuorumOfNodes(snapshot: Snapshot): Promise<Outcome> {
  let list: ReturnType<Placements> | undefined;
  const shared: Placements = (node) => {
    list ??= listPlacements(node);
    return list;
  };
  const members = membersOf(snapshot.nodes);
  const canGrow = (queues: readonly Queue[]) =>
    members.every((name) => rowOf(name, snapshot.nodes) !== undefined) && !queues.some(lacksMajority);
  const asked = askedDirectly(snapshot);
  const visible = eachNode(asked, 'quorum', (node) =>
    checkQuorum(node, members, shared, (first) => stillThere(snapshot, first, () => visibleCritical(node)), canGrow),
  );
  return members.length === 1 ? visible : mergeOutcomes(await Promise.all([visible, hiddenPart(asked)]));
}

/** Lists the check as not checked if a node may have omitted queues from its answer. */
async function hiddenPart(snapshot: Snapshot): Promise<Outcome> {
  let hidden: readonly string[] = [];
  const { found, notChecked } = await firstNode(snapshot, 'quorum', async ({ node }) => {
    hidden = await (snapshot.hiddenVhosts?.() ?? hiddenVhosts(node.api));
    if (hidden.length === 0) return [];
    const filters = await Promise.all(answering(snapshot.nodes).map((one) => mayFilterHealthChecks(one.node.api)));
    if (filters.includes(true)) throw new NotPermitted(hiddenVhostsReason(hidden));
    return [];
  });
  return { found, notChecked: notChecked.map(({ check, reason }) => ({ check, reason, hidden })) };
}

const lacksMajority = ({ members, online }: Queue): boolean =>
  members !== undefined && online !== undefined && online.length <= members.length / 2;

/**
 * A queue, stream or RabbitMQ component that would lose its majority or its only synchronised mirror if the node
 * stopped now.
 */
export interface CriticalQueue {
  readonly name: string;
  readonly vhost: string;
  readonly type: string;
}

/**
 * Asks the node for its quorum-critical queues (the check is node-local) over HTTP, or through the node tool
 * before 3.8.10. A drained node is inherently critical, so call this before draining. Throws API and node tool errors,
 * and NotPermitted if there are none that the user can see, but some may be hidden.
 */
export async function quorumCritical(member: NamedNode, ask = wholeHealthCheck): Promise<readonly CriticalQueue[]> {
  return criticalQueues(member, 'node-is-quorum-critical', 'check_if_node_is_quorum_critical', ask);
}

const visibleCritical = (member: NamedNode) => quorumCritical(member, healthCheckIfSupported);

/** Like `quorumCritical`, without HTTP, which an unclustered node may refuse. */
export const quorumCriticalByTool = (member: NamedNode): Promise<readonly CriticalQueue[]> =>
  viaNodeTool(member, 'check_if_node_is_quorum_critical');

/** Runs a server check that names queues, over HTTP or else with the node tool. */
export async function criticalQueues(
  member: NamedNode,
  check: string,
  command: string,
  ask = wholeHealthCheck,
): Promise<readonly CriticalQueue[]> {
  const verdict = await ask(member.node.api, path`health/checks/${check}`);
  if (verdict === undefined) return viaNodeTool(member, command);
  return verdict.ok ? [] : queuesInAnswer(verdict.answer, String(verdict.answer.reason ?? `${check} fails`));
}

async function viaNodeTool(member: NamedNode, command: string): Promise<readonly CriticalQueue[]> {
  const { code, json, stderr } = await askNodeTool(member, 'rabbitmq-queues', command);
  if (code === 0) return [];
  if (code !== 69 || !Array.isArray(json.queues)) {
    throw new CheckFailed(`rabbitmq-queues ${command} failed on ${member.name} with code ${code}`, {
      node: member.name,
      hint: stderr || JSON.stringify(json),
    });
  }
  return queuesInAnswer(json, String(json.message ?? command));
}

/** A failed check that names no queue still counts as failed. */
export function queuesInAnswer(answer: Readonly<Record<string, unknown>>, reason: string): readonly CriticalQueue[] {
  const queues = Array.isArray(answer.queues) ? answer.queues.map(asRecord) : [];
  if (queues.length === 0) return [{ name: reason, vhost: '', type: '' }];
  return queues.map((queue) => ({
    name: String(queue.name ?? queue.readable_name ?? ''),
    // RabbitMQ's internal Raft components have no virtual host: "(not applicable)".
    vhost: String(queue.virtual_host ?? '').replace(/^\(not applicable\)$/, ''),
    type: String(queue.type ?? ''),
  }));
}

/**
 * Returns the quorum-critical queues for which waiting cannot help: they fail the "quorum + 1" test even with every
 * replica up (rabbit_quorum_queue:filter_quorum_critical/3). This happens with one or two replicas, with replicas on
 * forgotten nodes, and with RabbitMQ's internal Raft components in a two-node cluster. `nodes` are the cluster's
 * members. Throws API errors.
 */
export async function findUnderReplicated(
  critical: readonly CriticalQueue[],
  via: NamedNode,
  nodes: readonly string[],
): Promise<readonly CriticalQueue[]> {
  if (critical.length === 0) return [];
  return underReplicated(critical, await listPlacements(via.node), nodes);
}

/** Like `findUnderReplicated`, with the queues and their members already fetched. */
function underReplicated(
  critical: readonly CriticalQueue[],
  queues: readonly Queue[],
  nodes: readonly string[],
): readonly CriticalQueue[] {
  const replicas = new Map(queues.map((queue) => [objectKey(queue), queue.members]));
  return critical.filter(({ vhost, name }) => {
    const all = replicas.get(objectKey({ vhost, name })) ?? nodes;
    return all.filter((node) => nodes.includes(node)).length <= Math.floor(all.length / 2) + 1;
  });
}

/**
 * True if new quorum queue replicas on this member are still catching up. False before 3.13, which lacks the check.
 * Throws the node tool's errors.
 */
export async function initialSyncPending(member: NamedNode): Promise<boolean> {
  if (!(await runsWith(member, 'initial_sync_check'))) return false;
  const check = 'check_if_new_quorum_queue_replicas_have_finished_initial_sync';
  const { code, stderr } = await askNodeTool(member, 'rabbitmq-queues', check);
  if (code === 0) return false;
  if (code === 69 && !hasNotConnected(stderr)) return true;
  throw new CheckFailed(`${member.name} does not say whether its new replicas have synchronised (code ${code})`, {
    node: member.name,
    hint: stderr,
  });
}

/** Checks that this node's metadata store exists and has data (reported since 4.0.6). */
export async function checkMetadataStore({ node, name }: NamedNode): Promise<readonly HealthFinding[]> {
  const problem = await metadataStoreProblem({ node, name });
  return problem === undefined ? [] : [metadataStoreFinding(name, problem)];
}

/** Describes a problem of the metadata store that the node `name` sees. */
export function metadataStoreFinding(name: string, problem: string): HealthFinding {
  return {
    check: 'metadata-store',
    level: 'critical',
    node: name,
    problem: `the metadata store is unhealthy: ${problem}`,
    advice: `A majority of its members must be running. List them: ${commandToType('metadata_store_status', [], { node: name })}`,
  };
}

/**
 * Returns the server's description of a problem with this member's metadata store. Undefined if it is healthy, and
 * before 4.0.6, which lacks the check.
 */
async function metadataStoreProblem(member: NamedNode): Promise<string | undefined> {
  const answer = await failedServerCheck(member, path`health/checks/metadata-store/initialized/with-data`);
  return answer === undefined || answer === 'unknown' ? undefined : String(answer.reason ?? 'not initialised');
}

/**
 * Returns the problem that this member sees in Khepri's Raft group; undefined if the group has one leader and includes
 * every member. Asks the node tool, unless the members' Raft states are `known`, and throws its errors.
 */
export async function metadataGroupProblem(
  via: NamedNode,
  members: readonly string[],
  known?: ReadonlyMap<string, string>,
): Promise<string | undefined> {
  const states = known ?? (await readMetadataStates(via));
  const leaders = [...states.values()].filter((state) => state === 'leader').length;
  if (leaders !== 1) return leaders === 0 ? 'it has no leader' : `it has ${leaders} leaders`;
  const missing = members.filter((name) => !states.has(name));
  if (missing.length > 0) return `${missing.join(', ')} ${missing.length === 1 ? 'is' : 'are'} not in its group`;
  const out = [...states].filter(([, state]) => state !== 'leader' && state !== 'follower');
  return out.length === 0 ? undefined : out.map(([name, state]) => `${name} is ${state}`).join(', ');
}

async function readMetadataStates(via: NamedNode): Promise<ReadonlyMap<string, string>> {
  const { json } = await askNodeToolOrThrow(via, 'rabbitmq-diagnostics', 'metadata_store_status');
  const rows = Object.values(json).map(asRecord);
  return new Map(rows.map((row) => [String(row['Node Name']), String(row['Raft State'])]));
}

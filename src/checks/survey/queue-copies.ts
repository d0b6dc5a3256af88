import { listQueueRecords, listQueues, type Queue } from '../../api/queues.ts';
import type { QueryableMember } from '../../cluster/stored-runs/member.ts';
import { withOmittedQueues } from '../../queues/omitted-queues.ts';
import { lacksReplicas, withLiveMirrors, withLiveReplicas } from '../../queues/queue-replicas.ts';
import { runsWith } from '../facts/node-queries.ts';
import { needsMajority, type Survey } from './survey.ts';

/** A queue or stream and the nodes that have a copy of it. */
export interface QueueCopies {
  readonly name: string;
  readonly vhost: string;
  readonly type: string;
  /** Undefined if unknown. Counted only for the queues that a leaving node would take with it. */
  readonly messages?: number | undefined;
  /** The nodes that have a copy, and those whose copy is online. */
  readonly members: readonly string[];
  readonly online: readonly string[];
}

/** Returns a queue's display name. */
export const queueTitle = ({ name, vhost }: Pick<QueueCopies, 'name' | 'vhost'>): string =>
  vhost === '/' ? name : `${name} in ${vhost}`;

/** Returns the queues and streams with a copy on the node, according to `via`. Throws like `listAllCopies`. */
export const listCopiesOn = async (node: string, via: QueryableMember): Promise<readonly QueueCopies[]> =>
  (await listAllCopies(via)).filter(({ members }) => members.includes(node));

/** Like `listCopiesOn`, but asks which replicas run now. Use it to decide that a copy can go. `listed` saves the list. */
export async function listLiveCopiesOn(
  node: string,
  via: QueryableMember,
  listed?: readonly Queue[],
): Promise<readonly QueueCopies[]> {
  const records = listed ?? (await listQueueRecords(via.node.api, undefined, columns));
  const queues = await withLiveMirrors(via.node, records, (queue) => queue.node === node);
  return readLiveCopiesOn(node, via, await withOmittedQueues(via.node, queues));
}

async function readLiveCopiesOn(node: string, via: QueryableMember, queues: readonly Queue[]) {
  const copies = await readCopies(via, queues, ({ members }) => members?.includes(node) === true);
  return copies.filter(({ members }) => members.includes(node));
}

/** Like `listLiveCopiesOn`, for quorum queues and streams only, which saves the question about mirrors. */
export async function listLiveReplicasOn(node: string, via: QueryableMember): Promise<readonly QueueCopies[]> {
  const records = await withOmittedQueues(via.node, await listQueueRecords(via.node.api, undefined, columns));
  const replicated = records.filter(({ type = 'classic' }) => type !== 'classic');
  return readLiveCopiesOn(node, via, replicated);
}

/** Returns all queues and streams, according to `via`. Throws API errors and those of `withLiveReplicas`. */
export const listAllCopies = async (via: QueryableMember): Promise<readonly QueueCopies[]> =>
  readCopies(via, await withOmittedQueues(via.node, await listQueues(via.node.api, undefined, columns)));

/** Like `listAllCopies`, but cheap enough to repeat. `online` may include stopped replicas on running nodes. */
export const listRecordedCopies = async (via: QueryableMember): Promise<readonly QueueCopies[]> =>
  readCopies(via, await listQueueRecords(via.node.api, undefined, columns));

async function readCopies(
  via: QueryableMember,
  queues: readonly Queue[],
  mustBeLive: (queue: Queue) => boolean = () => false,
): Promise<readonly QueueCopies[]> {
  const isStream = ({ type }: Queue) => type === 'stream';
  const asksStreams = queues.some(isStream) && !(await runsWith(via, 'live_stream_replicas_over_http'));
  const isAsked = (queue: Queue) => lacksReplicas(queue) || (asksStreams && isStream(queue)) || mustBeLive(queue);
  return copiesIn(await withLiveReplicas(via.node, queues, isAsked));
}

/** True if no other node has a copy. */
export const isOnlyOn = ({ members }: QueueCopies, node: string): boolean => members.every((name) => name === node);

/** True if the queue lacks a running majority now, or would lack one once the node's replica is removed. */
export function blocksRemoval(queue: QueueCopies, node: string): boolean {
  const { members, online } = queue;
  const others = (names: readonly string[]) => names.filter((name) => name !== node).length;
  if (!isReplicated(queue) || isOnlyOn(queue, node)) return false;
  return online.length < majorityOf(members.length) || others(online) < majorityOf(others(members));
}

/** Converts queues whose replicas are known. Skips exclusive queues, which disappear with their clients. */
export const copiesIn = (queues: readonly Queue[]): readonly QueueCopies[] =>
  queues.filter(({ exclusive }) => exclusive !== true).map(toQueueCopies);

const columns = ['type', 'node', 'leader', 'members', 'online', 'exclusive', 'synchronised_slave_nodes'];

/** Quorum queues and streams: they have replicas that a node can be given. */
export const isReplicated = ({ type }: QueueCopies): boolean => type !== 'classic';

/** An unsynchronised mirror of a classic queue does not count as a copy. */
function toQueueCopies(queue: Queue): QueueCopies {
  const { name = '', vhost = '', type = 'classic', node, members, online } = queue;
  const base = { name, vhost, type };
  if (type !== 'classic') return { ...base, members: members ?? [], online: online ?? [] };
  const mirrors = Array.isArray(queue.synchronised_slave_nodes) ? queue.synchronised_slave_nodes.map(String) : [];
  const copies = node === undefined ? [] : [node, ...mirrors.filter((other) => other !== node)];
  return { ...base, members: copies, online: copies };
}

/** Returns the smallest majority of `count`. */
export const majorityOf = (count: number): number => Math.floor(count / 2) + 1;

/** The members before and after a run, and the resulting fault tolerance. */
export interface FaultTolerance {
  readonly membersBefore: readonly string[];
  readonly membersAfter: readonly string[];
  /** The cluster itself serves only while most of its nodes run: with Khepri, and with `pause_minority`. */
  readonly needsMajority: boolean;
  /**
   * How many arbitrary nodes can fail while the cluster and every replicated queue stay available. Undefined if the
   * queues could not be listed.
   */
  readonly mayFail?: number;
  /** Quorum queues and streams that become unavailable if one more replica fails: the count and the first 20 names. */
  readonly noMajorityToSpare?: { readonly count: number; readonly names: readonly string[] };
}

/** A run's membership change. */
export interface MembershipChange {
  readonly before: readonly string[];
  readonly after: readonly string[];
  /** Returns the nodes that get a new replica of the queue. */
  readonly addedReplicas?: (queue: QueueCopies) => readonly string[];
}

/** Predicts the cluster's fault tolerance after a membership change. */
export function predictFaultTolerance(survey: Survey, change: MembershipChange): FaultTolerance {
  const queues = survey.queues === undefined ? undefined : copiesIn(survey.queues);
  return computeFaultTolerance(queues, { ...change, needsMajority: needsMajority(survey) });
}

/** The state of the cluster after nodes have joined and left. */
export interface MembershipSummary {
  readonly afterwards: FaultTolerance;
  /** Quorum queues and streams without a replica on a node that has joined. */
  readonly missing: readonly MissingReplicas[];
}

export interface MissingReplicas {
  readonly node: string;
  readonly queues: readonly QueueCopies[];
}

/** Returns the quorum queues and streams without a replica on the node. */
export const replicasMissingOn = (node: string, queues: readonly QueueCopies[]): readonly QueueCopies[] =>
  queues.filter((queue) => isReplicated(queue) && !queue.members.includes(node));

/** The only function that computes fault tolerance. */
export function computeFaultTolerance(
  queues: readonly QueueCopies[] | undefined,
  change: MembershipChange & { readonly needsMajority: boolean },
): FaultTolerance {
  const { before, after, needsMajority } = change;
  const members = { membersBefore: before, membersAfter: after, needsMajority };
  if (queues === undefined) return members;
  const spareNodes = after.length - (needsMajority ? majorityOf(after.length) : 1);
  const copies = queues.flatMap((queue) => replicasAfterChange(queue, change));
  const spares = copies.map(countSpareReplicas);
  const atRisk = copies.filter(hasNoSpare).map(queueTitle).toSorted();
  return {
    ...members,
    mayFail: spares.reduce((least, spare) => Math.min(least, Math.max(0, spare)), Math.max(0, spareNodes)),
    noMajorityToSpare: { count: atRisk.length, names: atRisk.slice(0, 20) },
  };
}

/** Returns the quorum queues and streams that cannot lose another replica after the change, with their resulting replicas. */
export const queuesWithoutSpare = (queues: readonly QueueCopies[], change: MembershipChange): readonly QueueCopies[] =>
  queues.flatMap((queue) => replicasAfterChange(queue, change)).filter(hasNoSpare);

const hasNoSpare = (queue: QueueCopies): boolean => isReplicated(queue) && countSpareReplicas(queue) <= 0;

/** Returns how many copies may fail: all except one for a mirrored queue, otherwise those beyond the majority. */
const countSpareReplicas = (queue: QueueCopies): number =>
  queue.online.length - (isReplicated(queue) ? majorityOf(queue.members.length) : 1);

/** Returns the queue as it will be after the run. Empty for an unmirrored classic queue or a queue lost with its node. */
function replicasAfterChange(
  queue: QueueCopies,
  { after, addedReplicas: given = () => [] }: MembershipChange,
): readonly QueueCopies[] {
  if (!isReplicated(queue)) {
    // The policy recreates a lost mirror on another node.
    const members = queue.members.slice(0, after.length);
    return queue.members.length < 2 ? [] : [{ ...queue, members, online: members }];
  }
  const applyChange = (names: readonly string[]) => [
    ...new Set([...names.filter((name) => after.includes(name)), ...given(queue)]),
  ];
  const members = applyChange(queue.members);
  return members.length === 0 ? [] : [{ ...queue, members, online: applyChange(queue.online) }];
}

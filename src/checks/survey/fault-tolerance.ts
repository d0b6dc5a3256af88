import { copiesIn, isReplicated, majorityOf, type QueueCopies, queueTitle } from './queue-copies.js';
import { needsMajority, type Survey } from './survey.js';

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

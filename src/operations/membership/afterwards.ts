import { viewFrom } from '../../checks/views.js';
import type { Engine } from '../engine.js';
import type { AskedMember } from '../member.js';
import { needsMajority } from '../preflight/settings.js';
import type { Survey } from '../survey.js';
import { allCopies, type Copies, copiesIn, isReplicated, majorityOf, titleOf } from './replicas.js';

/** The members before and after a run, and the resulting fault tolerance. */
export interface Afterwards {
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
export interface Change {
  readonly before: readonly string[];
  readonly after: readonly string[];
  /** Returns the nodes that get a new replica of the queue. */
  readonly given?: (of: Copies) => readonly string[];
}

/** Predicts the cluster's fault tolerance after a membership change. */
export function afterwardsOf(survey: Survey, change: Change): Afterwards {
  const queues = survey.queues === undefined ? undefined : copiesIn(survey.queues);
  return whatMayFail(queues, { ...change, needsMajority: needsMajority(survey) });
}

/** The state of the cluster after nodes have joined and left. */
export interface Closing {
  readonly afterwards: Afterwards;
  /** Quorum queues and streams without a replica on a node that has joined. */
  readonly missing: readonly Missing[];
}

export interface Missing {
  readonly node: string;
  readonly queues: readonly Copies[];
}

/** Inspects the cluster again for the run's final summary. Throws API errors. */
export async function lookAfterwards(engine: Engine): Promise<void> {
  const { plan, outsiders } = engine;
  const [outsider] = outsiders;
  // Plans written by an older rabbitctl lack `afterwards`.
  if (outsider === undefined || plan.afterwards === undefined) return;
  const { membersBefore: before, needsMajority } = plan.afterwards;
  const ask = async (peer: AskedMember) => Promise.all([viewFrom(peer), allCopies(peer)]);
  const [views, queues] = await engine.fromPeers(outsider, ask);
  const after = views.map(({ name }) => name).toSorted();
  const joined = outsiders.map(({ name }) => name).filter((name) => after.includes(name));
  engine.closing = {
    afterwards: whatMayFail(queues, { before, after, needsMajority }),
    missing: joined.map((node) => ({ node, queues: missingOn(node, queues) })).filter((of) => of.queues.length > 0),
  };
}

/** Returns the quorum queues and streams without a replica on the node. */
export const missingOn = (node: string, queues: readonly Copies[]): readonly Copies[] =>
  queues.filter((of) => isReplicated(of) && !of.members.includes(node));

/** The only function that computes fault tolerance. */
export function whatMayFail(
  queues: readonly Copies[] | undefined,
  change: Change & { readonly needsMajority: boolean },
): Afterwards {
  const { before, after, needsMajority } = change;
  const members = { membersBefore: before, membersAfter: after, needsMajority };
  if (queues === undefined) return members;
  const cluster = after.length - (needsMajority ? majorityOf(after.length) : 1);
  const copies = queues.flatMap((of) => copiesThen(of, change));
  const spares = copies.map(spareOf);
  const without = copies.filter(hasNoSpare).map(titleOf).toSorted();
  return {
    ...members,
    mayFail: spares.reduce((least, spare) => Math.min(least, Math.max(0, spare)), Math.max(0, cluster)),
    noMajorityToSpare: { count: without.length, names: without.slice(0, 20) },
  };
}

/** Returns the quorum queues and streams that cannot lose another replica after the change, with their resulting replicas. */
export const withoutSpare = (queues: readonly Copies[], change: Change): readonly Copies[] =>
  queues.flatMap((of) => copiesThen(of, change)).filter(hasNoSpare);

const hasNoSpare = (of: Copies): boolean => isReplicated(of) && spareOf(of) <= 0;

/** Returns how many copies may fail: all except one for a mirrored queue, otherwise those beyond the majority. */
const spareOf = (of: Copies): number => of.online.length - (isReplicated(of) ? majorityOf(of.members.length) : 1);

/** Returns the queue as it will be after the run. Empty for an unmirrored classic queue or a queue lost with its node. */
function copiesThen(of: Copies, { after, given = () => [] }: Change): readonly Copies[] {
  if (!isReplicated(of)) {
    // The policy recreates a lost mirror on another node.
    const members = of.members.slice(0, after.length);
    return of.members.length < 2 ? [] : [{ ...of, members, online: members }];
  }
  const then = (names: readonly string[]) => [
    ...new Set([...names.filter((name) => after.includes(name)), ...given(of)]),
  ];
  const members = then(of.members);
  return members.length === 0 ? [] : [{ ...of, members, online: then(of.online) }];
}

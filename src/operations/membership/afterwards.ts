import { needsMajority } from '../checks/partition-handling.js';
import type { Engine } from '../engine.js';
import { viewFrom } from '../health/views.js';
import type { AskedMember } from '../member.js';
import type { Survey } from '../survey.js';
import { allCopies, type Copies, copiesIn, isReplicated, majorityOf, titleOf } from './replicas.js';

/** Who is a member before and after a run, and what the cluster can lose then. */
export interface Afterwards {
  readonly membersBefore: readonly string[];
  readonly membersAfter: readonly string[];
  /** The cluster itself serves only while most of its nodes run: with Khepri, and with `pause_minority`. */
  readonly needsMajority: boolean;
  /**
   * So many nodes may fail, whichever they are, and the cluster and every replicated queue still serve. Undefined when the
   * queues could not be listed.
   */
  readonly mayFail?: number;
  /** Quorum queues and streams that stand still as soon as one more of their replicas is down: how many, and the first 20. */
  readonly noMajorityToSpare?: { readonly count: number; readonly names: readonly string[] };
}

/** What a run changes. */
export interface Change {
  readonly before: readonly string[];
  readonly after: readonly string[];
  /** Which nodes are given a replica of it. */
  readonly given?: (of: Copies) => readonly string[];
}

/** What the cluster can lose after a run that changes its members so. */
export function afterwardsOf(survey: Survey, change: Change): Afterwards {
  const queues = survey.queues === undefined ? undefined : copiesIn(survey.queues);
  return whatMayFail(queues, { ...change, needsMajority: needsMajority(survey) });
}

/** What a run finds when its nodes have joined and left. */
export interface Closing {
  readonly afterwards: Afterwards;
  /** Quorum queues and streams without a replica on a node that has joined. */
  readonly missing: readonly Missing[];
}

export interface Missing {
  readonly node: string;
  readonly queues: readonly Copies[];
}

/** Looks once more, for the last words of the run. Throws what the API throws. */
export async function lookAfterwards(engine: Engine): Promise<void> {
  const { plan, outsiders } = engine;
  const [outsider] = outsiders;
  // A run that an older rabbitctl has begun has no such plan.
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

/** Quorum queues and streams that have no replica there. */
export const missingOn = (node: string, queues: readonly Copies[]): readonly Copies[] =>
  queues.filter((of) => isReplicated(of) && !of.members.includes(node));

/** The one place where it is counted. */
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

/** Quorum queues and streams that stand still then as soon as one more of their replicas is down, with the replicas that they have then. */
export const withoutSpare = (queues: readonly Copies[], change: Change): readonly Copies[] =>
  queues.flatMap((of) => copiesThen(of, change)).filter(hasNoSpare);

const hasNoSpare = (of: Copies): boolean => isReplicated(of) && spareOf(of) <= 0;

/** How many of its copies may fail: of a mirrored queue all but one, else those beyond the majority. */
const spareOf = (of: Copies): number => of.online.length - (isReplicated(of) ? majorityOf(of.members.length) : 1);

/** A queue as it is after the run. None of a classic queue without mirrors, nor of what is lost with a node. */
function copiesThen(of: Copies, { after, given = () => [] }: Change): readonly Copies[] {
  if (!isReplicated(of)) {
    // A policy puts a mirror that is lost on another node.
    const members = of.members.slice(0, after.length);
    return of.members.length < 2 ? [] : [{ ...of, members, online: members }];
  }
  const then = (names: readonly string[]) => [
    ...new Set([...names.filter((name) => after.includes(name)), ...given(of)]),
  ];
  const members = then(of.members);
  return members.length === 0 ? [] : [{ ...of, members, online: then(of.online) }];
}

// Compares the counts before and after a move, and checks that a queue has room for the messages.

import type { Queue } from '../../api/queues.ts';
import { joinNames, queueName } from '../../checks/finding.ts';
import { CheckFailed } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import { typeOfQueue } from '../../queues/quorum/convert.ts';
import type { Settings } from '../../queues/quorum/settings.ts';
import { policyDefinitionOf, readVhostPolicies } from '../../queues/rules/policy.ts';
import { lengthLimitsOf, refusesExcess } from '../../queues/rules/room.ts';
import { commandToType } from '../../text/advice.ts';
import { isAccepted, isLifted, wasNamed } from '../engine/consent.ts';
import type { Difference } from '../vhosts/compare-counts.ts';
import { haveExpired } from './expiries.ts';
import { type MigrationRun, messagesIn, type QueuesByName, quorumCountSeconds, sum } from './migration-run.ts';
import { isTemporary } from './plan/record.ts';

/** Repeats a comparison until nothing is missing or the quorum queues have had time to publish their counts. */
export async function settledDifferences(run: MigrationRun, compare: () => Promise<readonly Difference[]>) {
  const { clock, signal } = run.engine;
  let differences = await compare();
  const deadline = clock.now() + quorumCountSeconds * 1000;
  while (differences.some(({ missing }) => missing > 0) && clock.now() <= deadline) {
    run.report(countsPending);
    await clock.sleep(500, signal);
    run.lists.forget();
    differences = await compare();
  }
  return differences;
}

const countsPending = 'the management statistics have no current counts of the quorum queues yet';

/** Afterwards the count of a quorum queue includes all that happened before the call. `isOver` can end the wait each second. */
export async function awaitQuorumCounts(run: MigrationRun, isOver?: () => Promise<boolean>): Promise<void> {
  const { clock, signal } = run.engine;
  run.report(countsPending);
  for (let second = 0; second < quorumCountSeconds; second++) {
    const [, mayEnd] = await Promise.all([clock.sleep(1000, signal), isOver?.()]);
    run.lists.forget();
    if (mayEnd) return;
  }
}

/**
 * True if each of these quorum queues has published as many messages as it has ready, and that is not 0. Any 0 that it
 * publishes afterwards is newer than this call, which the deletion relies on.
 */
export async function haveCurrentCounts(run: MigrationRun, names: readonly string[]): Promise<boolean> {
  if (run.countReady === undefined) return false;
  const published = await run.countedQueues(names);
  if (names.some((name) => messagesIn(published, name) === 0)) return false;
  const ready = await run.countReady(names);
  return names.every((name) => ready?.get(name) === messagesIn(published, name));
}

/**
 * Raises the published counts of these new queues to their ready messages. A queue that may exceed a length limit keeps
 * its count, because the check of that limit needs a published one.
 */
export async function withReadyCounts(
  run: MigrationRun,
  found: QueuesByName,
  names: readonly string[],
): Promise<QueuesByName> {
  const quorum = names.filter((name) => found.get(name)?.type === 'quorum');
  if (run.countReady === undefined || quorum.length === 0) return found;
  const [counts, policyOf] = await Promise.all([run.countReady(quorum), readPolicies(run, run.record.vhost)]);
  const raised = new Map(found);
  for (const [name, ready] of counts ?? []) {
    const queue = found.get(name) ?? {};
    const { maxLength, maxBytes } = lengthLimitsOf(queue, policyOf(queue), run.version);
    if (ready > messagesIn(found, name) && ready <= maxLength && !Number.isFinite(maxBytes))
      raised.set(name, { ...queue, messages: ready });
  }
  return raised;
}

type Shortfall = readonly Pick<Difference, 'name' | 'text'>[];

/** Returns the queues that lack messages, unless a TTL of the queue or of the messages explains that. */
export async function findShortfall(run: MigrationRun, differences: readonly Difference[]): Promise<Shortfall> {
  const short = differences.filter(({ isTtlDue, missing }) => missing > 0 && !isTtlDue);
  if (short.length === 0 || (await haveExpired(run, sum(short.map(({ missing }) => missing))))) return [];
  return short.map(({ name, text }) => ({ name, text }));
}

/** Throws CheckFailed. `--allow-shortfall` accepts only what an earlier pause has named. */
export async function refuseShortfall(
  run: MigrationRun,
  short: Shortfall,
  problem: string,
  hint: string,
  finding = problem,
) {
  if (short.length === 0 || allowsLoss(run)) return;
  const { shortfall, done } = run.record;
  const replaced = done.includes('replace');
  const named = new Set(shortfall?.replaced === replaced ? shortfall.queues : []);
  const added = short.map(({ name }) => name).filter((name) => !named.has(name));
  const findings = short.map(({ name }) => `queue ${joinNames([name])}: ${finding}`);
  if (added.length === 0 && isAccepted(run.engine, { override: 'shortfall', findings })) return;
  await run.save({ shortfall: { replaced, queues: [...named, ...added] } });
  throw new CheckFailed(`${problem}: ${joinNames(short.map(({ text }) => text))}`, {
    hint,
    accept: { override: 'shortfall', findings, lead: 'To accept this shortfall' },
  });
}

/** Returns the number of missing messages. */
export function reportDifferences(run: MigrationRun, differences: readonly Difference[]): number {
  for (const { isTtlDue, missing, text } of differences) {
    if (missing < 0)
      run.warn(
        `queue ${text} has gained messages: dead letters, federated messages, or duplicates from a restarted shovel`,
      );
    else run.warn(`queue ${text} has fewer messages: ${isTtlDue ? 'it has a message TTL' : 'they may have expired'}`);
  }
  return sum(differences.map(({ missing }) => Math.max(0, missing)));
}

export const missingText = (missing: number): string =>
  `${counted(missing, 'message')} expired or went missing during the move: see the warnings.`;

/** Throws CheckFailed if a queue would drop or refuse messages. */
export function checkRoom(run: MigrationRun, name: string, needed: number, limit: number, unit = 'message'): void {
  if (needed <= limit || mayDropExcess(run, name)) return;
  refuseUnlessAllowed(
    run,
    `queue ${name} would hold ${counted(needed, unit)}, and its limit is ${limit}`,
    'The queue would drop or refuse the excess. Abort the run, and let consumers shorten the queue.',
    excessFinding(name),
  );
}

export const allowsLoss = ({ engine }: MigrationRun): boolean => engine.plan.options.overrides.includes('message-loss');

export const excessFinding = (name: string): string => `queue ${joinNames([name])} drops what exceeds its length limit`;

export const mayDropExcess = (run: MigrationRun, name: string): boolean =>
  allowsLoss(run) || wasNamed(run.engine.plan.accepted, excessFinding(name)) || isLossLifted(run, name);

/** With --via, the operator may have accepted the plan's blocker for this queue. */
const isLossLifted = ({ engine, record }: MigrationRun, name: string): boolean =>
  isLifted(engine, 'message-loss', `queue ${queueName(record.vhost, name)}`);

export function refuseUnlessAllowed(run: MigrationRun, message: string, explanation: string, finding: string): void {
  if (allowsLoss(run) || wasNamed(run.engine.plan.accepted, finding)) return;
  throw new CheckFailed(message, {
    hint: explanation,
    accept: { override: 'message-loss', findings: [finding], lead: 'To accept the loss of these messages' },
  });
}

/** Returns a function that gives the keys of a queue's policy and operator policy, ignoring the temporary ones. */
export async function readPolicies({ api, version }: MigrationRun, vhost: string): Promise<(queue: Queue) => Settings> {
  const { policies: all, operatorPolicies } = await readVhostPolicies(api, vhost);
  const policies = all.filter((policy) => !isTemporary(policy));
  return (queue) => policyDefinitionOf(queue, { policies, operatorPolicies }, version);
}

/**
 * Returns those of the named queues that could drop messages if their held ones returned. No exact size is known, so a
 * queue with a limit in bytes must be empty once clients have been back.
 */
export async function withoutRoom(
  run: MigrationRun,
  vhost: string,
  names: readonly string[],
  holdersOf: (name: string) => readonly string[],
): Promise<readonly string[]> {
  const policyOf = await readPolicies(run, vhost);
  const count = () =>
    run.countedQueues(
      names.flatMap((name) => [name, ...holdersOf(name)]),
      vhost,
    );
  let found = await count();
  const limited = names.flatMap((name) => {
    const queue = found.get(name);
    if (queue === undefined || messagesIn(found, ...holdersOf(name)) === 0) return [];
    const limits = lengthLimitsOf(queue, policyOf(queue), run.version);
    return refusesExcess(limits) ? [] : [{ name, ...limits, isQuorum: typeOfQueue(queue) === 'quorum' }];
  });
  const areClientsIn = run.record.access === undefined;
  if (areClientsIn && limited.some(({ isQuorum }) => isQuorum)) {
    await awaitQuorumCounts(run);
    found = await count();
  }
  return limited
    .filter(
      ({ name, maxLength, maxBytes }) =>
        messagesIn(found, name, ...holdersOf(name)) > maxLength ||
        (areClientsIn && Number.isFinite(maxBytes) && messagesIn(found, name) > 0),
    )
    .map(({ name }) => name);
}

export const noRoomError = (run: MigrationRun, names: readonly string[]): CheckFailed =>
  new CheckFailed(`messages stay in holding queues, because a length limit could drop them from ${joinNames(names)}`, {
    hint: [
      `To see where they are: ${run.command('status')}`,
      `Let consumers empty the queue or its holding queue, or lift the limit. Then: ${run.command('abort')}`,
      `To empty a holding queue into a file: ${commandToType('dump-messages', ['QUEUE'], { vhost: run.record.vhost, remove: true, file: 'held.ndjson' })}`,
    ].join('\n'),
  });

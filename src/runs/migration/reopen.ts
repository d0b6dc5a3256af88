// Returns the held messages and lets the clients in, for an abort and for a run that fails before its first deletion.

import { setConnectionLimit } from '../../api/limits.ts';
import { CliError, Interrupted, Locked } from '../../errors.ts';
import { deadLetterRoute } from '../../queues/rules/policy.ts';
import { Paused } from '../engine/engine.ts';
import { restoreAccess } from './access.ts';
import {
  awaitQuorumCounts,
  missingText,
  noRoomError,
  reportDifferences,
  settledDifferences,
  withoutRoom,
} from './counts.ts';
import { endShovels } from './end-shovels.ts';
import { countAll, forwardExpired, heldFor, holdingNames, mayHold } from './holding.ts';
import { compareWith, inOldQueue, letIn, moveHeld, returnLeased } from './in-place.ts';
import { restoreRings } from './keep-keys.ts';
import { noLeaderError, repairLeaders } from './leaders.ts';
import { demandMembers } from './members.ts';
import { isSilent, type MigrationRun, messagesIn, sum } from './migration-run.ts';
import { finishDeletions, placeholderError } from './old-replicas.ts';
import { fallsIntoGap } from './plan/kept-queues.ts';
import { messagesText } from './plan/report.ts';
import { oldDeclaration, returnsLate } from './plan/targets.ts';
import type { PlannedQueue } from './plan/vhost-plan.ts';
import { wasQuorum } from './quorum-sources.ts';
import { relayedQueues } from './relays.ts';
import { restoreQueues } from './replace.ts';
import { stopShovels } from './shovel-pool.ts';

/**
 * Returns all held messages to the queues of their names, of whichever type these are, and lets the clients in. They are
 * let in after a failure too, unless a queue or a binding is missing: the broker would confirm and drop their messages.
 * Returns sentences about the counts.
 */
export async function reopen(run: MigrationRun): Promise<readonly string[]> {
  const { vhost, access, counted, queues, done, returned } = run.record;
  const holds = mayHold(run.record) && !(returned && access === undefined);
  // If the clean-up still finds a held message, the next abort returns it.
  if (returned) await run.save({ returned: undefined });
  run.isReopening = true;
  let isWhole = !holds || run.isReversible;
  let counts: readonly string[] = [];
  try {
    if (holds) {
      await run.always('move-in', async () => {
        const leaderless = await restoreTopology(run);
        isWhole = true;
        // The end of a placeholder needs a short lock-out of its own.
        await (access === undefined ? restoreAccess(run) : setConnectionLimit(run.api, vhost, undefined));
        if (access !== undefined) await demandMembers(run, ['split', 'alarmed']);
        // A quorum queue may still report the messages that are held by now.
        if (access !== undefined && queues.some(wasQuorum) && !done.includes('replace')) {
          await stopShovels(run, { from: vhost, to: vhost });
          if (!(await showsAllHeld(run))) await awaitQuorumCounts(run);
        }
        await returnAllHeld(run, leaderless);
        if (counted !== undefined) counts = [await countsText(run)];
        await forwardExpired(run);
      });
    }
    await run.always('let-in', async () => {
      await letIn(run);
      if (holds) await returnLeased(run);
      if (counted !== undefined && !run.record.aborting) await run.save({ returned: true });
    });
  } catch (error) {
    if (isWhole) await letInAfter(error, run);
    throw error;
  }
  return counts;
}

/** Reopens after a failure before the first deletion. Returns the pause, with a line on what became of the messages. */
export async function undoAttempt(run: MigrationRun, pause: Paused): Promise<Paused> {
  const { vhost } = run.record;
  run.warn(`the run cannot continue, so it returns the messages and lets clients connect again: ${pause.message}`);
  const outcome = await reopen(run).then(
    (counts) => [`The messages are in their queues, and clients may use ${vhost}.`, ...counts].join(' '),
    (error: unknown) => {
      if (!(error instanceof CliError) || error instanceof Locked || error instanceof Interrupted) throw error;
      const clients =
        run.record.access === undefined ? `Clients may use ${vhost}, but` : 'Clients still cannot connect, and';
      return `${clients} messages may stay in holding queues until you resume or abort. They were not counted again: ${error.message}`;
    },
  );
  const hint = [pause.hint ?? [], `No queue was deleted. ${outcome}`].flat().join('\n');
  return new Paused(pause.reason, pause.message, { hint, cause: pause });
}

async function showsAllHeld(run: MigrationRun): Promise<boolean> {
  const found = await run.queues();
  return run.record.queues.every(({ name }, index) => {
    const held = run.record.held?.[index];
    return held !== undefined && found.get(name)?.messages === 0 && found.get(holdingNames(name)[0])?.messages === held;
  });
}

/** Brings back the missing queues and bindings. Returns the quorum queues that have no leader. */
async function restoreTopology(run: MigrationRun): Promise<readonly string[]> {
  const { access, counted, queues, done } = run.record;
  const repaired = run.isReversible ? [] : await repairLeaders(run);
  const cleared = await finishDeletions(run);
  // Once clients reconnect, they may delete queues and bindings themselves.
  const isUnused = access !== undefined && counted !== undefined;
  const relayed = new Set(await relayedQueues(run));
  const chosen = queues.filter((queue) => isUnused || relayed.has(queue) || cleared.includes(queue.name));
  if (chosen.length > 0) await restoreQueues(run, (queue) => oldDeclaration(queue, run.version), chosen);
  if (run.record.ringsChanged || (isUnused && !run.isReversible && done.at(-1) === 'move-out')) await restoreRings(run);
  return repaired.filter((name) => !cleared.includes(name));
}

/** Only consumers can end an alarm or make room in a full queue, and a failed node may never return. */
export async function letInAfter(error: unknown, run: MigrationRun): Promise<void> {
  if (!(error instanceof CliError) || error instanceof Locked || error instanceof Interrupted) return;
  const { access } = run.record;
  if (access === undefined) return;
  await endShovels(run);
  try {
    if (run.record.way === 'in-place') await letIn(run);
  } finally {
    await restoreAccess(run);
    run.warn(
      `clients may use ${access.vhost} again, but messages may remain in holding queues. New messages for a queue that was down may go there too. To return them${run.record.aborting ? ', repeat' : ''}: ${run.command('abort')}`,
    );
  }
}

/** Serves the queues that work first. Throws if messages stay held. */
async function returnAllHeld(run: MigrationRun, leaderless: readonly string[]): Promise<void> {
  const { deleting: placeholders = [], access } = run.record;
  const gap = new Set(placeholders);
  const senders = run.record.queues
    .filter(
      ({ oldArguments, before }) => gap.size > 0 && fallsIntoGap(deadLetterRoute(oldArguments, before.definition), gap),
    )
    .map(({ name }) => name);
  const unfit = new Set([...leaderless, ...placeholders, ...senders]);
  const queues = run.record.queues.filter((queue) => !unfit.has(queue.name) && !returnsLate(queue));
  const found = await run.queues();
  const running = queues.filter(({ name }) => ![name, ...holdingNames(name)].some((one) => isSilent(found, one)));
  if (running.length < queues.length) {
    await returnHeld(run, running);
    if (access !== undefined) await demandMembers(run);
  }
  await run.countedQueues(queues.map(({ name }) => name));
  // A queue that was down a moment ago has not got its bindings back.
  const relayed = await relayedQueues(run);
  if (relayed.length > 0) await restoreQueues(run, (queue) => oldDeclaration(queue, run.version), relayed);
  if (run.record.ringsChanged) await restoreRings(run);
  const full = await returnHeld(run, queues);
  if (placeholders.length > 0) throw placeholderError(run, placeholders, senders);
  if (full.length > 0) throw noRoomError(run, full);
  if (leaderless.length > 0) throw noLeaderError(leaderless);
}

/** Moves held messages to the queues that have room for them. Returns the names of the other queues. */
async function returnHeld(run: MigrationRun, queues: readonly PlannedQueue[]): Promise<readonly string[]> {
  const full = await withoutRoom(
    run,
    run.record.vhost,
    queues.map(({ name }) => name),
    holdingNames,
  );
  await moveHeld(
    run,
    queues.filter(({ name }) => !full.includes(name)),
  );
  return full;
}

/** Compares the counts with the record, and warns of each queue that differs. */
async function countsText(run: MigrationRun): Promise<string> {
  const { access, counted = [], queues, vhost } = run.record;
  if (access === undefined)
    return `Counts were not compared, because clients use ${vhost}. Some messages may be there twice.`;
  const differences = await settledDifferences(run, () => compareWith(run, counted, inOldQueue));
  const missing = reportDifferences(run, differences);
  if (missing > 0) await run.save({ missingBefore: (run.record.missingBefore ?? 0) + missing });
  const surplus = sum(differences.map((one) => Math.max(0, -one.missing)));
  const found = await countAll(run);
  const now = sum(queues.map(({ name }) => messagesIn(found, name) + heldFor(found, name)));
  return [
    `The queues had ${messagesText(sum(counted))} before the move, and ${now} after ${run.record.aborting ? 'the abort' : 'their return'}.`,
    ...(surplus > 0 ? [`The surplus of ${surplus} is probably duplicates.`] : []),
    ...(missing > 0 ? [missingText(missing)] : []),
  ].join(' ');
}

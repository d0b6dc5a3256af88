import { commandToType } from '../../advice.js';
import { sameArguments } from '../../api/bindings.js';
import { isFound } from '../../api/not-found.js';
import { deletePolicy, listPolicies } from '../../api/policies.js';
import { joinNames } from '../../checks/message-parts.js';
import { changeVhost } from '../../cluster/change-vhost.js';
import { isAtLeast } from '../../cluster/definitions/quorum/settings.js';
import { CheckFailed, TimedOut } from '../../errors.js';
import { counted } from '../../format/prose.js';
import { duration } from '../../format/time-text.js';
import type { ClosingWords } from '../engine/procedure.js';
import { lockOut, restoreAccess, returnPermissions, setConnectionLimit } from './access.js';
import {
  countAll,
  forwardExpired,
  heldFor,
  moveFromHolding,
  moveToHolding,
  prepare,
  removeHolding,
} from './holding.js';
import { type MigrationRun, messagesIn, quorumCountSeconds, sum } from './migration-run.js';
import type { PlannedQueue } from './plan/vhost-plan.js';
import { limitOf, type Migration } from './record.js';
import { ofType, replaceQueues, restoreQueues, saveBindings } from './replace.js';

/** Converts the queues under their own names. Each state can be repeated from any point at which it was interrupted. */
export async function convertInPlace(run: MigrationRun): Promise<ClosingWords> {
  const { vhost, queues, predictedSeconds } = run.record;
  await run.once('prepare', () => prepare(run));
  // Also after a pause, during which permissions may have been granted again.
  if (!run.record.done.includes('move-in')) await run.always('lock-out', () => lockOut(run, vhost));
  await run.once('move-out', () => moveOut(run));
  await run.once('replace', async () => {
    await replaceQueues(run);
    const now = await countAll(run);
    return { held: queues.map(({ name }) => heldFor(now, name)) };
  });
  await run.once('move-in', () => moveIn(run));
  await run.once('let-in', async () => {
    await forwardExpired(run);
    await letIn(run);
  });
  const mirroring = await mirroringHint(run);
  await run.always('clean-up', () => cleanUp(run));
  const { counted: counts = [], windowSeconds = 0, missing = 0 } = run.record;
  const hints = [
    `Clients were kept out for ${duration(windowSeconds)}; the plan predicted ${duration(predictedSeconds)}.`,
    ...(missing > 0 ? [`${counted(missing, 'message')} expired or went missing on the way: see the warnings.`] : []),
    ...mirroring,
  ];
  const message = `converted ${counted(queues.length, 'queue')} of ${vhost} with ${counted(sum(counts), 'message')} to quorum queues`;
  return { message, hint: hints.join('\n') };
}

async function moveOut(run: MigrationRun): Promise<Partial<Migration>> {
  const { queues } = run.record;
  if (run.record.counted === undefined) {
    const found = await countAll(run);
    const changed = queues.find(
      ({ name, oldArguments }) =>
        !found.has(name) || !sameArguments({ ...found.get(name)?.arguments }, { ...oldArguments }),
    );
    if (changed !== undefined)
      throw new CheckFailed(`queue ${changed.name} was deleted or changed after the plan was made`, {
        hint: 'Abort this run and start a new one.',
      });
    for (const queue of queues) checkRoom(run, queue.name, messagesIn(found, queue.name), maxLengthOf(queue));
    await saveBindings(run, queues);
    await run.save({ counted: queues.map(({ name }) => messagesIn(found, name)) });
  }
  await moveToHolding(run, queues);
  const found = await countAll(run);
  const differences = compareCounts(
    queues,
    run.record.counted,
    (name) => heldFor(found, name) + messagesIn(found, name),
  );
  const unexplained = differences.filter(({ queue, missing }) => missing > 0 && !hasTtl(queue));
  if (unexplained.length > 0)
    refuseUnlessAllowed(
      run,
      `fewer messages are held than were counted: ${joinNames(unexplained.map(({ text }) => text))}`,
      'No queue was deleted. The usual cause is messages with the property expiration, which a queue counts until they reach its head.',
    );
  for (const queue of queues) checkRoom(run, queue.name, heldFor(found, queue.name), maxLengthOf(queue));
  return { missing: reportDifferences(run, differences) };
}

async function moveIn(run: MigrationRun): Promise<Partial<Migration>> {
  const { queues, held, missing = 0 } = run.record;
  await moveFromHolding(run);
  const deadline = run.engine.clock.now() + quorumCountSeconds * 1000;
  let differences: readonly Difference[] = [];
  // The queues are new and have no consumers, so an old count can only be too low. Pausing would bring nothing back.
  await run.wait(
    async () => {
      const found = await countAll(run);
      differences = compareCounts(queues, held, (name) => messagesIn(found, name) + heldFor(found, name));
      const isComplete = differences.every((difference) => difference.missing < 0);
      return isComplete || run.engine.clock.now() > deadline || 'the quorum queues have not published their counts yet';
    },
    { timeout: 3 * quorumCountSeconds },
  );
  return { missing: missing + reportDifferences(run, differences) };
}

interface Difference {
  readonly queue: PlannedQueue;
  /** Negative for a surplus. */
  readonly missing: number;
  readonly text: string;
}

const compareCounts = (
  queues: readonly PlannedQueue[],
  before: readonly number[] | undefined,
  count: (name: string) => number,
): readonly Difference[] =>
  queues.flatMap((queue, index) => {
    const [expected, found] = [before?.[index] ?? 0, count(queue.name)];
    return found === expected
      ? []
      : [{ queue, missing: expected - found, text: `${queue.name} (${expected} before the move, ${found} after it)` }];
  });

/** Returns the number of missing messages. */
function reportDifferences(run: MigrationRun, differences: readonly Difference[]): number {
  for (const { queue, missing, text } of differences) {
    if (missing < 0) run.warn(`queue ${text} has gained messages: dead letters, or duplicates from a restarted shovel`);
    else
      run.warn(`queue ${text} has fewer messages: ${hasTtl(queue) ? 'it has a message TTL' : 'they may have expired'}`);
  }
  return sum(differences.map(({ missing }) => Math.max(0, missing)));
}

const hasTtl = ({ oldArguments, before }: PlannedQueue) =>
  Number.isFinite(limitOf('message-ttl', oldArguments, before.definition));

const maxLengthOf = (queue: PlannedQueue) => limitOf('max-length', queue.arguments, queue.after.definition);

/** Throws CheckFailed if a queue would drop or refuse messages. */
export function checkRoom(run: MigrationRun, name: string, needed: number, limit: number, unit = 'message'): void {
  if (needed <= limit) return;
  refuseUnlessAllowed(
    run,
    `queue ${name} would hold ${counted(needed, unit)}, and its limit is ${limit}`,
    'It would drop or refuse the excess. Abort, and let consumers shorten it.',
  );
}

function refuseUnlessAllowed({ engine }: MigrationRun, message: string, explanation: string): void {
  if (engine.plan.options.overrides.includes('missing-messages')) return;
  const resume = commandToType('migrate-queues resume', [], { 'allow-missing-messages': true });
  throw new CheckFailed(message, { hint: `${explanation}\nTo accept this: ${resume}` });
}

async function letIn(run: MigrationRun): Promise<void> {
  const { vhost, queues, defaultQueueType: type } = run.record;
  if (type !== undefined && ofType('quorum', queues, await run.queues()).length === queues.length)
    await changeVhost(run.engine.cluster, vhost, { default_queue_type: type, defaultqueuetype: type });
  await restoreAccess(run);
}

async function cleanUp(run: MigrationRun): Promise<void> {
  await removeHolding(run);
  await returnPermissions(run);
  await run.deleteRecord();
}

async function mirroringHint({ api, record: { vhost, queues } }: MigrationRun): Promise<readonly string[]> {
  const used = new Set(queues.map(({ before }) => before.policy));
  return (await listPolicies(api, vhost))
    .filter(({ name, definition = {} }) => used.has(name) && 'ha-mode' in definition)
    .map(
      ({ name = '' }) =>
        `Policy ${name} still has ha-mode. Once no classic queue or exchange needs it: ${commandToType('clear_policy', [name], { vhost })}`,
    );
}

/** Returns all held messages to the queues of their names, of whichever type these are, and lets the clients in. */
export async function abortInPlace(run: MigrationRun): Promise<ClosingWords> {
  const { api, record } = run;
  const { vhost, queues, copies, access } = record;
  if (record.counted !== undefined) {
    await run.always('move-in', async () => {
      const classic = isAtLeast(run.version, '3.10.8') && { 'x-queue-type': 'classic' };
      // Once clients are back, missing queues and bindings are their own doing.
      if (access !== undefined) await restoreQueues(run, ({ oldArguments }) => ({ ...oldArguments, ...classic }));
      if (access !== undefined) await setConnectionLimit(api, vhost, undefined);
      const found = await countAll(run);
      for (const { name } of queues.filter(
        (queue) => messagesIn(found, queue.name) + heldFor(found, queue.name) > maxLengthOf(queue),
      ))
        run.warn(`queue ${name} may exceed its length limit when its messages return, and drop or refuse the excess`);
      try {
        await moveFromHolding(run);
        await forwardExpired(run);
      } catch (error) {
        if (!(error instanceof TimedOut)) throw error;
        // Only consumers can end an alarm or make room in a full queue.
        await letIn(run);
        run.warn(`clients may use ${vhost} again, but messages remain in holding queues: repeat the abort`);
        throw error;
      }
    });
  }
  await run.always('let-in', () => letIn(run));
  const converted = ofType('quorum', queues, await run.queues()).map(({ name }) => name);
  await run.always('clean-up', async () => {
    for (const { name, kind } of converted.length === 0 ? copies : [])
      await isFound(deletePolicy(api, vhost, name, kind));
    await cleanUp(run);
  });
  const types = converted.length === 0 ? 'no queue was converted' : `these stay quorum queues: ${joinNames(converted)}`;
  return { message: `clients may use ${vhost}, the messages are in their queues, and ${types}` };
}

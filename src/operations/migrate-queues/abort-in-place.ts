import { deletePolicy, listPolicies } from '../../api/policies.js';
import { isFound } from '../../api/refusals.js';
import { joinNames, messageOf } from '../../checks/finding.js';
import { asUnknown, CliError, Interrupted, Locked } from '../../errors.js';
import type { ClosingWords } from '../../runs/engine/procedure.js';
import { restoreAccess, setConnectionLimit } from './access.js';
import {
  awaitQuorumCounts,
  missingText,
  noRoomError,
  reportDifferences,
  settledDifferences,
  withoutRoom,
} from './counts.js';
import { endShovels } from './end-shovels.js';
import { countAll, forwardExpired, heldFor, holdingNames } from './holding.js';
import { cleanUp, compareWith, inOldQueue, letIn, moveHeld, returnLeased } from './in-place.js';
import { restoreRings } from './keep-keys.js';
import { noLeaderError, repairLeaders } from './leaders.js';
import { isSilent, type MigrationRun, messagesIn, sum } from './migration-run.js';
import type { MigrationRunOptions } from './options.js';
import { refusalReminder } from './plan/client-checks.js';
import { messagesText } from './plan/report.js';
import { inForm, oldDeclaration, replacedQueues, returnsLate, typesOf } from './plan/targets.js';
import type { PlannedQueue } from './plan/vhost-plan.js';
import { migrationCommandLine } from './plan/vhost-plan.js';
import { wasQuorum } from './quorum-sources.js';
import { restoreQueues } from './replace.js';
import { stopShovels } from './shovel-pool.js';

/** Says what an abort will do, before its question. */
export async function abortLines(run: MigrationRun): Promise<readonly string[]> {
  const { vhost, defaultQueueType } = run.record;
  const queues = replacedQueues(run.record);
  const converted = await convertedNames(run, 'name');
  const isMixed = converted.length > 0 && converted.length < queues.length;
  return [
    `Held messages return to their queues in ${vhost}, and then clients are let in.`,
    ...(converted.length === 0 ? [] : [`These queues stay ${newForm(run)}: ${joinNames(converted)}`]),
    ...(isMixed && defaultQueueType === 'quorum'
      ? [
          `They may refuse a declaration without a type (406) until all are converted. To avoid that: ${run.command('resume')}`,
        ]
      : []),
    ...(converted.length > 0 &&
    run.record.done.at(-1) === 'move-out' &&
    queues.some((queue) => typesOf(queue).to === 'quorum')
      ? [
          `An empty quorum queue without a binding ${run.record.command === undefined ? 'becomes classic' : 'gets its old form'} again, unless the node tool confirms its leader.`,
        ]
      : []),
    'If a queue was partly emptied, its oldest messages return behind the others, and some may be duplicated.',
  ];
}

const newForm = ({ record }: MigrationRun): string => (record.command === undefined ? 'quorum queues' : 'changed');

const convertedNames = async (run: MigrationRun, ifUnlisted: 'wait' | 'name'): Promise<readonly string[]> =>
  inForm('new', run.record.queues, await run.queues(run.record.vhost, ifUnlisted)).map(({ name }) => name);

/**
 * Returns all held messages to the queues of their names, of whichever type these are, and lets the clients in. They are
 * let in after a failure too, unless a queue or a binding is missing: the broker would confirm and drop their messages.
 */
export async function abortInPlace(run: MigrationRun): Promise<ClosingWords> {
  const { api, record } = run;
  const { vhost, copies, access } = record;
  const queues = replacedQueues(record);
  let isWhole = record.counted === undefined || access === undefined;
  let counts: readonly string[] = [];
  try {
    if (record.counted !== undefined) {
      await run.always('move-in', async () => {
        const leaderless = await repairLeaders(run);
        // Once clients reconnect, they may delete queues and bindings themselves.
        if (access !== undefined) await restoreTopology(run);
        isWhole = true;
        if (access !== undefined) await setConnectionLimit(api, vhost, undefined);
        // A quorum queue may still report the messages that are held by now.
        if (access !== undefined && record.queues.some(wasQuorum) && !record.done.includes('replace')) {
          await stopShovels(run, { from: vhost, to: vhost });
          await awaitQuorumCounts(run);
        }
        await returnAllHeld(run, leaderless);
        counts = [await countsText(run)];
        await forwardExpired(run);
      });
    }
    await run.always('let-in', async () => {
      await letIn(run);
      if (record.counted !== undefined) await returnLeased(run);
    });
  } catch (error) {
    if (isWhole) await letInAfter(error, run);
    throw error;
  }
  const converted = await convertedNames(run, 'wait');
  await run.always('clean-up', async () => {
    for (const { name, kind } of converted.length === 0 ? copies : []) {
      // Where operator policies are read-only, even the deletion of a missing one is refused.
      if (kind === 'policies' || (await listPolicies(api, vhost, kind)).some((policy) => policy.name === name))
        await isFound(deletePolicy(api, vhost, name, kind));
    }
    await cleanUp(run);
  });
  const isChange = record.command !== undefined;
  const types =
    converted.length === 0
      ? `no queue was ${isChange ? 'changed' : 'converted'}`
      : `these stay ${newForm(run)}: ${joinNames(converted)}`;
  const hints = [
    ...counts,
    ...(converted.length === 0 || isChange ? [] : await refusals(run, converted.length < queues.length)),
  ];
  return {
    message: `clients may use ${vhost}, the messages are in their queues, and ${types}`,
    ...(hints.length > 0 && { hint: hints.join('\n') }),
  };
}

async function restoreTopology(run: MigrationRun): Promise<void> {
  await restoreQueues(run, (queue) => oldDeclaration(queue, run.version));
  if (run.record.done.at(-1) === 'move-out') await restoreRings(run);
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
      `clients may use ${access.vhost} again, but messages may remain in holding queues. To return them, repeat: ${run.command('abort')}`,
    );
  }
}

/** Serves the queues that work first. Throws if messages stay held. */
async function returnAllHeld(run: MigrationRun, leaderless: readonly string[]): Promise<void> {
  const queues = run.record.queues.filter((queue) => !leaderless.includes(queue.name) && !returnsLate(queue));
  const found = await run.queues();
  const running = queues.filter(({ name }) => ![name, ...holdingNames(name)].some((one) => isSilent(found, one)));
  if (running.length < queues.length) await returnHeld(run, running);
  const full = await returnHeld(run, queues);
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
  const surplus = sum(differences.map((one) => Math.max(0, -one.missing)));
  const found = await countAll(run);
  const now = sum(queues.map(({ name }) => messagesIn(found, name) + heldFor(found, name)));
  return [
    `The queues had ${messagesText(sum(counted))} before the move, and ${now} after the abort.`,
    ...(surplus > 0 ? [`The surplus of ${surplus} is probably duplicates.`] : []),
    ...(missing > 0 ? [missingText(missing)] : []),
  ].join(' ');
}

/** Names the declarations that the converted queues refuse, and the remedies. */
async function refusals({ engine, record }: MigrationRun, isPartial: boolean): Promise<readonly string[]> {
  const { vhost, defaultQueueType } = record;
  const unknown = [`It was not checked whether the quorum queues of ${vhost} accept a declaration without a type.`];
  const lines = (await refusalReminder(engine.cluster, [vhost]).catch(asUnknown))?.map(messageOf) ?? unknown;
  if (lines.length === 0 || !isPartial || defaultQueueType !== 'quorum') return lines;
  const { migration }: MigrationRunOptions = engine.plan.options;
  const again = migrationCommandLine({ ...migration, vhost });
  return [...lines, `Converting the other queues also ends the refusals: ${again}`];
}

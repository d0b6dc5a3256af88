import { isFound } from '../../api/refusals.ts';
import { whoAmI } from '../../api/users.ts';
import { getVhost } from '../../api/vhosts.ts';
import { CheckFailed, CliError, Locked } from '../../errors.ts';
import { type Engine, Paused } from '../engine/engine.ts';
import type { Abort, ClosingWords, ClusterProcedure } from '../engine/procedure.ts';
import { noteApplications } from '../steps/watch-applications.ts';
import { borrowPermissions } from '../vhosts/permissions.ts';
import { abortInPlace, abortLines } from './abort-in-place.ts';
import { buildBeside } from './beside.ts';
import { endShovels } from './end-shovels.ts';
import { emptyVhost, reopenVhost } from './finish.ts';
import { convertInPlace } from './in-place.ts';
import { MemberFault } from './members.ts';
import { MigrationRun, quorumCountSeconds } from './migration-run.ts';
import { findDeletions } from './old-replicas.ts';
import type { MigrationRunPlan } from './options.ts';
import { parseMigration, readMigration } from './plan/record.ts';
import { inForm } from './plan/targets.ts';
import { undoAttempt } from './reopen.ts';
import { planRun } from './run-plan.ts';
import { migrationStatus, queuesOf } from './status.ts';
import { watchAfterMigration } from './watch-clients.ts';

/** Converts the classic queues of one virtual host to quorum queues. */
export const migrateQueues: ClusterProcedure = {
  plan: planRun,
  run: migrate,
  progress: migrationStatus,
  withoutRun: migrationStatus,
  planAbort,
};

async function migrate(engine: Engine): Promise<ClosingWords | undefined> {
  const { run, stage } = await openRun(engine);
  await noteApplications(engine);
  const words = stage === 'over' ? undefined : await convert(run);
  await watchAfterMigration(engine, run.record).catch((error: unknown) => {
    // The record is deleted by now, so a resumed run cannot report the result.
    if (words !== undefined) engine.emit({ event: 'note', message: `${words.message}\n${words.hint ?? ''}` });
    throw error;
  });
  return words;
}

function convert(run: MigrationRun): Promise<ClosingWords> {
  const { way, into, aborting } = run.record;
  if (aborting) {
    const hint = `Complete the abort: ${run.command('abort')}`;
    throw new CheckFailed('this run is partly aborted and cannot be resumed', { hint });
  }
  return withAccess(run, () => {
    if (into === undefined) return convertInPlace(run);
    return way === 'beside' ? buildBeside(run, into) : emptyVhost(run, into);
  });
}

async function planAbort(engine: Engine): Promise<Abort> {
  const { run, stage } = await openRun(engine);
  const { way, vhost, into } = run.record;
  if (stage !== 'begun') {
    const message = stage === 'over' ? 'its work was already complete' : 'it has left nothing to undo';
    return { lines: [], go: async () => ({ message }) };
  }
  if (!(await isFound(getVhost(run.api, vhost))) && into === undefined) {
    const message = `virtual host ${vhost} no longer exists`;
    return { lines: [], go: () => run.deleteRecord().then(() => ({ message })) };
  }
  const abort = (lines: readonly string[], undo: () => Promise<ClosingWords>): Abort => ({
    lines,
    go: async () => {
      // The run may have advanced while the question was open.
      const stored = await readMigration(engine.cluster, vhost);
      if (stored === undefined) return { message: 'another process had already ended it' };
      run.record = stored;
      await run.save({ aborting: true });
      return withAccess(run, undo);
    },
  });
  if (into === undefined) return abort(await abortLines(run), () => abortInPlace(run));
  if (way === 'beside')
    return abort([`${into} is closed, and its messages move to ${vhost}.`], () => emptyVhost(run, into));
  if (run.record.done.includes('move-out') && run.record.access === undefined && run.record.buffered === undefined)
    return abort(['All messages have moved, so only the clean-up remains.'], () => emptyVhost(run, into));
  return abort([`Clients may use both ${vhost} and ${into} again. Messages that have moved stay where they are.`], () =>
    reopenVhost(run, into),
  );
}

/** The record is written first and deleted last. Without one, the run has either not begun or is over. */
async function openRun(
  engine: Engine<MigrationRunPlan>,
): Promise<{ run: MigrationRun; stage: 'new' | 'begun' | 'over' }> {
  const { cluster, plan } = engine;
  const planned = parseMigration(plan.task);
  const [stored, { rabbitmq }, user] = await Promise.all([
    readMigration(cluster, planned.vhost),
    cluster.version(),
    whoAmI(cluster.api),
  ]);
  if (stored?.way === planned.way) return { run: new MigrationRun(engine, stored, rabbitmq, user), stage: 'begun' };
  const run = new MigrationRun(engine, planned, rabbitmq, user);
  const isOver =
    planned.way === 'in-place'
      ? inForm('old', planned.queues, await queuesOf(cluster.api, planned.vhost, planned.queues)).length === 0
      : planned.way !== 'beside' && stored === undefined;
  return { run, stage: isOver ? 'over' : 'new' };
}

const isSplit = (error: unknown): boolean =>
  error instanceof MemberFault
    ? error.fault === 'split'
    : error instanceof CliError && (error.accept?.override === 'lost-changes' || isSplit(error.cause));

/** Gives rabbitctl's user access for the work. If it stops, ends its shovels, and says if clients are out. */
async function withAccess(run: MigrationRun, work: () => Promise<ClosingWords>): Promise<ClosingWords> {
  const { vhost, into = vhost } = run.record;
  try {
    for (const name of new Set([vhost, into])) await borrowPermissions(run, name);
    if (run.record.outrunsStatistics && !run.record.emptied) {
      const message = `waiting ${quorumCountSeconds} s, until the management statistics show what this run has moved`;
      run.engine.emit({ event: 'note', message });
      await run.engine.clock.sleep(quorumCountSeconds * 1000, run.engine.signal);
    }
    if (run.record.mayHaveDeleted) await findDeletions(run);
    return await work();
  } catch (error) {
    if (error instanceof Locked) throw error;
    await endShovels(run);
    const mayUndo = run.isReversible && run.record.access !== undefined && !run.record.aborting;
    const failure = mayUndo && error instanceof Paused ? await undoAttempt(run, error) : error;
    const { access, aborting, done, way, windowSeconds } = run.record;
    const until = aborting ? `this succeeds: ${run.command('abort')}` : 'you resume or abort this run';
    if (access !== undefined) run.warn(`clients cannot connect to ${access.vhost} until ${until}`);
    else if (isSplit(error) && way === 'in-place' && (done.includes('move-out') || windowSeconds !== undefined))
      run.warn(
        `if the partition began during the downtime, clients cannot connect to ${vhost} on one side of it until it has healed and ${until}`,
      );
    throw failure;
  }
}

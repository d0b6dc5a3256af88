// Raft knows a quorum queue only by its name. A node that misses the deletion keeps its replica, which can win an
// election in the next queue of that name and overwrite it. So the name stays unused until that node is back.

import { connectionLimit } from '../../api/limits.ts';
import { deleteQueue } from '../../api/queues.ts';
import { isFound } from '../../api/refusals.ts';
import { declareQueue } from '../../api/topology.ts';
import { joinNames, queueName } from '../../checks/finding.ts';
import { asUnknown, CheckFailed, CliError, DataError } from '../../errors.ts';
import type { Settings } from '../../queues/quorum/settings.ts';
import { getDefinition } from '../../queues/rules/delivery-limit.ts';
import { commandOnMachine, commandToType } from '../../text/advice.ts';
import { linesFromAnyNode } from '../steps/broker-calls.ts';
import { lockOut, refuseAllConnections } from './access.ts';
import { electLeaders, hasLeader } from './leaders.ts';
import { awaitMembers, demandMembers, findFault } from './members.ts';
import { hasMessages, type MigrationRun } from './migration-run.ts';
import { inForm, isPlaceholder, placeholderMark, replacedQueues } from './plan/targets.ts';
import { wasQuorum } from './quorum-sources.ts';
import { strayReplicaDeletion } from './stray-replicas.ts';

/**
 * Completes the interrupted deletions of quorum queues, and returns the names that the caller must declare again, with
 * clients out. While a member is missing, an abort declares placeholders instead, which stay in `record.deleting`.
 */
export async function finishDeletions(run: MigrationRun): Promise<readonly string[]> {
  const { vhost, deleting = [], aborting, access } = run.record;
  if (deleting.length === 0) return [];
  if (!aborting) await awaitMembers(run);
  const present = await run.queues();
  const gone = deleting.filter((name) => !present.has(name) || isPlaceholder(present.get(name)));
  const old = inForm('old', run.record.queues, present).filter(({ name }) => deleting.includes(name));
  const isWhole = !aborting || (await findFault(run)) === undefined;
  // A cut request leaves a queue's record without replicas. The queue was empty, and nothing has reached it since.
  const isClosed = access !== undefined && (await connectionLimit(run.api, vhost)) === 0;
  let leaderless: ReturnType<typeof electLeaders> | undefined;
  const hasLeaderByTool = async (name: string) => {
    leaderless ??= electLeaders(run, vhost);
    return leaderless.then((names) => names && !names.has(name));
  };
  await run.each('asking queues for their leaders', isClosed ? old : [], async ({ name }) => {
    const isIntact = (await hasLeader(run, vhost, name)) ?? (await hasLeaderByTool(name)) ?? !isWhole;
    if (!isIntact && !hasMessages(present, name)) gone.push(name);
  });
  const toClear = gone.filter((name) => isWhole || present.get(name)?.type !== 'classic');
  if (toClear.length > 0) {
    if (access === undefined) await lockOut(run, vhost);
    await refuseAllConnections(run, vhost);
  }
  await run.each('removing old replicas', toClear, async (name) => {
    if (!isWhole) return declarePlaceholder(run, vhost, name, refusing);
    await removeOldReplicas(run, vhost, name);
    await demandMembers(run);
  });
  await run.save({ deleting: isWhole ? [] : gone });
  return isWhole ? gone : [];
}

/** Notes the quorum queues that the run has deleted, wholly or in part. */
export async function findDeletions(run: MigrationRun): Promise<void> {
  const { vhost } = run.record;
  const [present, fault] = await Promise.all([run.queues(vhost, 'name'), findFault(run)]);
  const deleting: string[] = [];
  await run.each('asking queues for their leaders', replacedQueues(run.record).filter(wasQuorum), async ({ name }) => {
    if (!present.has(name) || (!fault && (await hasLeader(run, vhost, name)) === false)) deleting.push(name);
  });
  await run.save({ deleting, mayHaveDeleted: undefined });
}

/** Declares an empty or missing queue anew on every member and deletes it, which takes along the replicas of earlier queues of that name. */
export async function removeOldReplicas(run: MigrationRun, vhost: string, name: string): Promise<void> {
  const everywhere = { 'x-queue-type': 'quorum', 'x-quorum-initial-group-size': run.engine.plan.members.length };
  try {
    await declarePlaceholder(run, vhost, name, everywhere);
    await deleteQueue(run.api, vhost, name);
  } catch (error) {
    if (!(error instanceof DataError && isPlaceholder(await getDefinition(run.api, vhost, name).catch(asUnknown))))
      throw error;
    await deleteCrashingPlaceholder(run, vhost, name);
  }
}

async function deleteCrashingPlaceholder(run: MigrationRun, vhost: string, name: string): Promise<void> {
  const { api, engine } = run;
  await Promise.all([engine.lock.check(), demandMembers(run)]);
  const deletion = strayReplicaDeletion(vhost, [name]);
  const failure = await linesFromAnyNode(engine.cluster, deletion);
  if (failure instanceof CliError)
    throw new CheckFailed(
      `the broker cannot delete the empty placeholder ${queueName(vhost, name)}, which an old replica of that name can cause, and the node tool failed too: ${failure.message}`,
      {
        hint: `Remove the replicas of that name before you go on, ${commandOnMachine(engine.plan.members[0] ?? '', ['rabbitmqctl', 'eval', deletion])}`,
      },
    );
  await deleteQueue(api, vhost, name);
}

/** The broker would confirm and drop a message for a missing queue, and let a client declare it. */
const refusing = { 'x-queue-type': 'classic', 'x-max-length': 0, 'x-overflow': 'reject-publish' };

/** Replaces the queue, which must be empty or missing. */
async function declarePlaceholder({ api }: MigrationRun, vhost: string, name: string, args: Settings): Promise<void> {
  await isFound(deleteQueue(api, vhost, name));
  const marked = { ...args, [placeholderMark]: true };
  await declareQueue(api, vhost, name, { durable: true, auto_delete: false, arguments: marked });
}

export const placeholderError = (
  run: MigrationRun,
  names: readonly string[],
  senders: readonly string[],
): CheckFailed =>
  new CheckFailed(
    `the run has deleted quorum queues in order to replace them, and cannot declare them again while a node is down or cut off. An old replica on that node could overwrite the new queue, so these queues are unavailable: ${joinNames(names)}`,
    {
      hint: [
        'Their messages stay in holding queues, which also receive what their bindings route. Under each name there is a placeholder queue, which refuses all other messages and all declarations.',
        ...(senders.length > 0
          ? [
              `A placeholder would drop dead letters, so the messages of these queues stay in holding queues too: ${joinNames(senders)}`,
            ]
          : []),
        `To see which node is missing: ${commandToType('health')}`,
        `When the node is back: ${run.command('abort')}`,
      ].join('\n'),
    },
  );

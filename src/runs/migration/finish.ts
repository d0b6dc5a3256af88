import { setConnectionLimit } from '../../api/limits.ts';
import { hasStatisticsDisabled } from '../../api/overview.ts';
import { listVhostPermissions } from '../../api/permissions.ts';
import { listQueues, type Queue } from '../../api/queues.ts';
import { isFound } from '../../api/refusals.ts';
import { getVhost } from '../../api/vhosts.ts';
import { joinNames } from '../../checks/finding.ts';
import { allEmpty } from '../../queues/prove-empty.ts';
import { typeOfQueue } from '../../queues/quorum/convert.ts';
import { deadLetterRoute, limitOf } from '../../queues/rules/policy.ts';
import { reachedQueues, readRoutes } from '../../queues/rules/routes.ts';
import { refusesFetch } from '../../queues/single-consumer.ts';
import { commandToType } from '../../text/advice.ts';
import type { ClosingWords } from '../engine/procedure.ts';
import { demandOneSide } from '../steps/one-side.ts';
import { refuseAutoDeleteLoss } from '../vhosts/auto-delete-queues.ts';
import { compareCounts } from '../vhosts/compare-counts.ts';
import { connectionsIn, hasNoUser } from '../vhosts/connections.ts';
import { returnPermissions } from '../vhosts/permissions.ts';
import { lockOut, refuseAllConnections, restoreAccess, shovelsWithoutUser } from './access.ts';
import { besideStates, copyTopology, federate, nextCommands, stopFederation } from './beside.ts';
import { bufferOf, moveAcross, removeBuffers, returnBuffered } from './buffers.ts';
import {
  awaitQuorumCounts,
  checkRoom,
  findShortfall,
  missingText,
  readPolicies,
  refuseShortfall,
  reportDifferences,
  settledDifferences,
} from './counts.ts';
import { askIfEmpty, withMessages } from './empty-queues.ts';
import { removeEntrances } from './entrances.ts';
import { readExpiries } from './expiries.ts';
import { type MigrationRun, messagesIn, sum } from './migration-run.ts';
import { refuseOverflow, restoreOverflow } from './overflow.ts';
import { directionOf, isTemporary, type Migration } from './plan/record.ts';
import { messagesText } from './plan/report.ts';
import { isDeclarable } from './plan/vhost-plan.ts';
import { letInAfter } from './reopen.ts';
import { stopShovels } from './shovel-pool.ts';

/**
 * Ends a migration to a new virtual host: closes one of the two and moves its messages to the other. The closed one is
 * not deleted, because no deletion of a virtual host can demand that it is empty.
 */
export async function emptyVhost(run: MigrationRun, into: string): Promise<ClosingWords> {
  const [from, to] = directionOf(run.record);
  const exists = await isFound(getVhost(run.api, from));
  if (exists && !run.record.done.includes('move-out'))
    await run.always('lock-out', async () => {
      if (run.record.access === undefined) run.expiries = await readExpiries(run);
      if (run.record.access === undefined) await refuseAutoDeleteLoss(run.engine, from);
      await lockOut(run, from);
    });
  await run.once('move-out', async () => {
    if (exists || from !== into) await stopFederation(run, into);
    if (exists) await run.repeatMove(() => moveRest(run, from, to));
    return compareTargets(run, from, to);
  });
  const rest = exists ? [...(await run.queues(from)).values()] : [];
  await run.always('clean-up', async () => {
    await demandOneSide(run.engine);
    await removeEntrances(run, to);
    if (exists) await removeBuffers(run, from);
    if (exists) await restoreAccess(run, { staysClosed: true });
    await restoreOverflow(run, to);
    await returnPermissions(run);
    // A partition that had just begun shows only now.
    await demandOneSide(run.engine);
    await run.deleteRecord();
  });
  if (!exists) return { message: `virtual host ${from} does not exist, so no message was moved to ${to}` };
  const left = namesOf(rest.filter((queue) => typeOfQueue(queue) === 'stream' || queue.messages !== 0));
  return {
    message: `${movedText(run.record, from, to)}; ${from} now refuses all connections`,
    hint: [
      proofText(run.record, to),
      left.length === 0
        ? `Its queues are empty. To delete it: ${commandToType('delete_vhost', [from])}`
        : `These streams and queues could not be moved, and keep their messages in ${from}: ${joinNames(left)}`,
      `To open it again: ${commandToType('set_vhost_limits', ['{"max-connections":-1}'], { vhost: from })}`,
    ].join('\n'),
  };
}

/** Names a number of moved messages only if they were counted in their targets. */
function movedText({ counted, expected, missing = 0 }: Migration, from: string, to: string): string {
  if (counted !== undefined && expected !== undefined)
    return `moved ${messagesText(Math.max(0, sum(counted) - missing))} from ${from} to ${to}`;
  return `emptied ${from}, which had ${messagesText(counted === undefined ? null : sum(counted))}, into ${to}`;
}

function proofText({ expected, missing = 0, mayDrop = true }: Migration, to: string): string {
  if (expected === undefined)
    return `Counts were not compared, because clients use ${to}. Each moved message left its queue only after ${to} had confirmed it. Messages that expired${mayDrop ? ', or that a length limit dropped,' : ''} would go unnoticed.`;
  return missing > 0 ? missingText(missing) : `Counts were compared: no message is missing in ${to}.`;
}

/** Consumers would feign a loss, and publishers would hide one. */
async function hasClients(run: MigrationRun, vhost: string): Promise<boolean> {
  const connections = await connectionsIn(run, vhost, await listVhostPermissions(run.api, vhost));
  return !connections.every(hasNoUser) || (await shovelsWithoutUser(run.api, vhost)).length > 0;
}

/** Throws CheckFailed if messages are missing in a virtual host that no client uses. */
async function compareTargets(run: MigrationRun, from: string, to: string): Promise<Partial<Migration>> {
  const { expected, aborting } = run.record;
  if (expected === undefined) return {};
  let isUsed = false;
  const differences = await settledDifferences(run, async () => {
    const found = await run.countedQueues(
      expected.map(({ name }) => name),
      to,
    );
    isUsed = await hasClients(run, to);
    return isUsed ? [] : compareCounts(expected, (name) => messagesIn(found, name), run.engine.clock.now());
  });
  if (isUsed) return { expected: undefined };
  const explanation = `No queue of ${from} was deleted. Messages may have expired, or been taken by a client that has left.`;
  // An abort cannot be resumed, so nothing could end its pause.
  const short = aborting ? [] : await findShortfall(run, differences);
  await refuseShortfall(run, short, `fewer messages are in ${to} than were counted`, explanation);
  return { missing: reportDifferences(run, differences) };
}

const namesOf = (queues: readonly Queue[]): readonly string[] => queues.map(({ name = '' }) => name);

/** Returns true once the queues are empty while no connection is allowed. */
async function moveRest(run: MigrationRun, from: string, to: string): Promise<true | string> {
  const { api } = run;
  const movable = async () => {
    const queues = await run.countedQueues(namesOf([...(await run.queues(from)).values()].filter(isMovable)), from);
    return [...queues.values()].filter(isMovable);
  };
  await setConnectionLimit(api, from, undefined);
  const quorum = async () => (await movable()).filter((queue) => typeOfQueue(queue) === 'quorum');
  if ((await quorum()).length > 0) await awaitQuorumCounts(run);
  const found = new Map((await movable()).map((queue) => [queue.name ?? '', queue]));
  const sources = [...found.values()].filter((queue) => !isTemporary(queue));
  const isFull = ({ messages }: Queue) => messages !== 0;
  const all = sources.map(({ name = '', ...queue }) => ({
    ...queue,
    name,
    messages: messagesIn(found, name, bufferOf(name)),
  }));
  const pending = all.filter(isFull);
  const targets = await prepareTargets(run, from, to, all);
  const isSafe = await refuseOverflow(run, to, namesOf(pending));
  // A record with counts but without this field began its move unprotected.
  const mayDrop = !isSafe || (run.record.counted !== undefined && run.record.mayDrop !== false);
  if (mayDrop !== run.record.mayDrop) await run.save({ mayDrop });
  if (run.record.counted === undefined) {
    const expected = (await hasClients(run, to)) ? undefined : targets.map((target) => target.expected);
    await run.save({ counted: pending.map(({ messages }) => messages), expected, missing: 0 });
  }
  await moveAcross(
    run,
    { from, to },
    sources.filter(isFull),
    new Map(targets.map(({ name, backlog }) => [name, backlog])),
  );
  const emptied = await quorum();
  const fetchable = namesOf(emptied.filter((queue) => !refusesFetch(queue)));
  const answer = allEmpty(await askIfEmpty(run, fetchable, { vhost: from, by: 'fetch' }));
  if (answer !== true) return answer;
  await refuseAllConnections(run, from);
  // Without a fetch, the proof is a count that a running leader published after the last connection was closed.
  if (emptied.some(refusesFetch)) await awaitQuorumCounts(run);
  const last = await askIfEmpty(run, namesOf(await movable()), { vhost: from, by: 'proven' });
  const refilled = withMessages(last);
  return refilled.length === 0 ? allEmpty(last) : `messages still arrive in ${joinNames(refilled)}`;
}

/** An auto-delete queue would vanish with its messages if its shovel stopped early. */
export const isMovable = (queue: Queue): boolean =>
  typeOfQueue(queue) !== 'stream' && !queue.auto_delete && isDeclarable(queue);

/** Declares the missing targets and checks the length limits of all. Returns backlogs and expected counts. */
async function prepareTargets(
  run: MigrationRun,
  from: string,
  to: string,
  all: readonly (Queue & { name: string; messages: number })[],
) {
  const { api } = run;
  const [before, routes, sourcePolicyOf] = await Promise.all([
    run.queues(to),
    readRoutes(api, from),
    readPolicies(run, from),
  ]);
  const deadLettersOf = (queue: Queue) =>
    reachedQueues(routes, deadLetterRoute(queue.arguments, sourcePolicyOf(queue)));
  // Messages that expire on the way are found in these queues.
  const receivers = new Set(all.filter(({ messages }) => messages > 0).flatMap(deadLettersOf));
  const sources = all.filter(({ name, messages }) => messages > 0 || (receivers.has(name) && before.has(name)));
  const missing = sources.filter(({ name = '' }) => !before.has(name));
  if (missing.length > 0) {
    run.warn(
      `queues that exist only in ${from} are copied to ${to} with their type unchanged: ${joinNames(namesOf(missing))}`,
    );
    await copyTopology(run, [from, to], missing);
  }
  const [targets, policyOf] = await Promise.all([run.countedQueues(namesOf(sources), to), readPolicies(run, to)]);
  const statistics = (await hasStatisticsDisabled(api))
    ? []
    : await listQueues(api, from, ['messages', 'message_bytes']);
  const sizes = new Map(statistics.map((queue) => [queue.name, Number(queue.message_bytes) / Number(queue.messages)]));
  return sources.map((source) => {
    const { name, messages } = source;
    const target = targets.get(name) ?? {};
    const policy = policyOf(target);
    const size = Number.isFinite(sizes.get(name)) ? Number(sizes.get(name)) : null;
    const total = messages + messagesIn(targets, name);
    if (messages > 0) checkRoom(run, name, total, limitOf('max-length', target.arguments, policy));
    if (messages > 0 && size !== null)
      checkRoom(run, name, Math.round(total * size), limitOf('max-length-bytes', target.arguments, policy), 'byte');
    const sourceTtl = limitOf('message-ttl', source.arguments, sourcePolicyOf(source));
    const targetTtl = limitOf('message-ttl', target.arguments, policy);
    const hasTtl = Number.isFinite(sourceTtl) || (Number.isFinite(targetTtl) && total > messages);
    const expiresFrom = Number.isFinite(targetTtl) ? run.engine.clock.now() + targetTtl : undefined;
    const expected = { name, messages: total, hasTtl, expiresFrom, deadLettersTo: deadLettersOf(source) };
    return { name, expected, backlog: { messages, bytes: size === null ? null : messages * size } };
  });
}

/** Undoes an interrupted `emptyVhost`: both virtual hosts serve clients again. Moved messages stay where they are. */
export async function reopenVhost(run: MigrationRun, into: string): Promise<ClosingWords> {
  const [from, to] = directionOf(run.record);
  const exists = (vhost: string) => isFound(getVhost(run.api, vhost));
  const [hasSource, hasTarget] = await Promise.all([exists(from), exists(to)]);
  await run.always('let-in', async () => {
    try {
      await stopShovels(run, { from, to });
      if (hasSource) await returnBuffered(run, from);
    } catch (error) {
      if (hasSource) await letInAfter(error, run);
      throw error;
    }
    if (hasSource) await restoreAccess(run);
    if (hasTarget) await removeEntrances(run, to);
    if (hasTarget) await restoreOverflow(run, to);
  });
  if (!hasSource || !hasTarget) {
    if (await exists(into)) await stopFederation(run, into);
    await returnPermissions(run);
    await run.deleteRecord();
    return { message: `virtual host ${hasSource ? to : from} no longer exists, so the migration has ended` };
  }
  await run.always('federate', () => federate(run, into));
  await returnPermissions(run);
  await run.save({ way: 'beside', done: besideStates, aborting: false, counted: undefined, expected: undefined });
  return { message: `clients may use both ${from} and ${to}`, hint: nextCommands(run.record).join('\n') };
}

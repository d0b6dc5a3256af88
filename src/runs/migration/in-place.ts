import { changeVhost } from '../../cluster/vhosts.ts';
import { findMirroringPolicies, leftoverPolicyAdvice } from '../../definitions/mirroring-policies.ts';
import { CheckFailed } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import { duration } from '../../format/time-text.ts';
import { typeOfQueue } from '../../queues/quorum/convert.ts';
import { deadLetterRoute, limitOf } from '../../queues/rules/policy.ts';
import { type Routes, reachedQueues } from '../../queues/rules/routes.ts';
import type { ClosingWords } from '../engine/procedure.ts';
import { demandOneSide } from '../steps/one-side.ts';
import { noteFlows, noteStop } from '../steps/watch-flows.ts';
import { refuseAutoDeleteLoss } from '../vhosts/auto-delete-queues.ts';
import type { ExpectedCount } from '../vhosts/compare-counts.ts';
import { compareCounts } from '../vhosts/compare-counts.ts';
import { returnPermissions } from '../vhosts/permissions.ts';
import { lockOut, restoreAccess } from './access.ts';
import { saveBindings } from './bindings.ts';
import {
  awaitQuorumCounts,
  checkRoom,
  findShortfall,
  haveCurrentCounts,
  missingText,
  refuseShortfall,
  refuseUnlessAllowed,
  reportDifferences,
  settledDifferences,
  withReadyCounts,
} from './counts.ts';
import { prepareDirectCounts } from './direct-counts.ts';
import { readExpiries } from './expiries.ts';
import {
  addKeptQueues,
  countAll,
  forwardExpired,
  heldFor,
  moveFromHolding,
  moveToHolding,
  prepare,
  removeHolding,
  renewLeases,
  renewQuorumLeases,
} from './holding.ts';
import { saveRings } from './keep-keys.ts';
import { demandLeaders } from './leaders.ts';
import { anyFault, awaitMembers, demandMembers } from './members.ts';
import { type MigrationRun, messagesIn, type QueuesByName, sum } from './migration-run.ts';
import { finishDeletions } from './old-replicas.ts';
import type { MigrationRunOptions } from './options.ts';
import { refreshOverflow, refuseOverflow, restoreOverflow, restoreOverflowEarly } from './overflow.ts';
import { backlogLifetime } from './plan/expiring-backlog.ts';
import type { Migration } from './plan/record.ts';
import { messagesText } from './plan/report.ts';
import {
  haveSameArguments,
  inForm,
  involvesQuorum,
  isLeased,
  oldDeclaration,
  replacedQueues,
  returnsLate,
  typesOf,
} from './plan/targets.ts';
import type { PlannedQueue } from './plan/vhost-plan.ts';
import { restoreQueueLimit } from './queue-limit.ts';
import { wasQuorum } from './quorum-sources.ts';
import { tryAmqp } from './ready-counts.ts';
import { divert, fedByDeadLetters } from './relays.ts';
import { replaceQueues, restoreQueues } from './replace.ts';

/** Converts the queues under their own names. Each state can be repeated from any point at which it was interrupted. */
export async function convertInPlace(run: MigrationRun): Promise<ClosingWords> {
  const { vhost, predictedSeconds } = run.record;
  await run.once('prepare', () => prepare(run));
  // Also after a pause, during which permissions may have been granted again.
  if (!run.record.done.includes('move-in')) await run.always('lock-out', () => closeVhost(run));
  // An earlier process may have died while it declared queues.
  const [wasReplacing, wasReplaced] = [run.record.done.at(-1) === 'move-out', run.record.done.at(-1) === 'replace'];
  await run.once('move-out', () => moveOut(run));
  await run.once('replace', async () => {
    await (run.isReversible ? demandMembers(run, anyFault) : awaitMembers(run));
    await finishDeletions(run);
    if (wasReplacing) await demandLeaders(run);
    await checkHeld(run);
    await replaceQueues(run);
    const now = await countAll(run);
    // A loss during the replacement must show in the next comparison.
    return {
      held: run.record.queues.map(({ name }, index) =>
        Math.max(heldFor(now, name), recorded(run, run.record.held, index)),
      ),
    };
  });
  await run.once('move-in', async () => {
    if (wasReplaced) await demandLeaders(run);
    return moveIn(run);
  });
  await run.once('let-in', async () => {
    // A dead letter queue can be full, and then refuses the expired messages.
    await refreshOverflow(run, vhost);
    if (run.record.access !== undefined) await renewQuorumLeases(run);
    await forwardExpired(run);
    await letIn(run);
    await returnLeased(run);
  });
  noteStop(run.engine);
  const mirroring = await mirroringHint(run);
  await run.always('clean-up', async () => {
    const hint = `Clients may use ${vhost}. ${lossCauses}`;
    await refuseShortfall(
      run,
      run.record.lacking ?? [],
      'fewer messages arrived in the new queues than were in the holding queues',
      hint,
    );
    await cleanUp(run);
  });
  const { arrived = null, windowSeconds = 0, missing = 0 } = run.record;
  const hints = [
    `The downtime was ${duration(windowSeconds)}; the plan predicted ${duration(predictedSeconds)}.`,
    ...(missing > 0 ? [missingText(missing)] : []),
    ...(arrived
      ? ['The management statistics lag, so lists can show a new quorum queue as empty for some seconds.']
      : []),
    ...mirroring,
  ];
  const queues = `${counted(replacedQueues(run.record).length, 'queue')} of ${vhost} with ${messagesText(arrived)}`;
  const message = run.record.command === undefined ? `converted ${queues} to quorum queues` : `changed ${queues}`;
  return { message, hint: hints.join('\n') };
}

async function closeVhost(run: MigrationRun): Promise<void> {
  const { vhost, access, counted, queues } = run.record;
  if (access === undefined && queues.some(involvesQuorum))
    run.countReady = await tryAmqp(run.cluster, vhost, run.engine.signal);
  if (access === undefined) await noteFlows(run.engine, `the downtime of ${vhost}`, vhost);
  if (access === undefined) run.expiries = await readExpiries(run);
  if (access === undefined && counted === undefined) run.directCounts = await prepareDirectCounts(run);
  await demandMembers(run, run.isReversible ? anyFault : ['split']);
  if (access === undefined) await refuseAutoDeleteLoss(run.engine, vhost);
  // Clients have used the queues since the last attempt.
  if (access === undefined && counted !== undefined && run.isReversible)
    await run.save({ done: ['prepare'], counted: undefined, held: undefined, returned: undefined, retried: true });
  // A queue can expire as soon as its clients are out, and takes its bindings along.
  if (access === undefined && queues.some(isLeased)) await saveBindings(run, queues.filter(isLeased));
  await renewLeases(run);
  await lockOut(run, vhost);
}

async function moveOut(run: MigrationRun): Promise<Partial<Migration>> {
  if (run.record.counted === undefined) await addKeptQueues(run);
  const { queues } = run.record;
  const replaced = replacedQueues(run.record);
  if (run.record.counted === undefined) {
    const isDirect = await run.directCounts?.begin();
    if (!isDirect) await awaitFirstCounts(run);
    const found = await countAll(run);
    const changed = replaced.find((queue) => {
      const now = found.get(queue.name);
      return !now || typeOfQueue(now) !== typesOf(queue).from || !haveSameArguments(now.arguments, queue.oldArguments);
    });
    if (changed !== undefined)
      throw new CheckFailed(`queue ${changed.name} was deleted or changed after the plan was made`, {
        hint: 'Abort this run and start a new one.',
      });
    const total = ({ name }: PlannedQueue) => messagesIn(found, name) + heldFor(found, name);
    for (const queue of queues) checkRoom(run, queue.name, total(queue), maxLengthOf(queue));
    if (run.record.command !== undefined) await checkLifetimes(run, found);
    await saveBindings(run, queues);
    await saveRings(run);
    await run.save({ counted: queues.map(total), ...(isDirect && { outrunsStatistics: true }) });
  }
  await divert(run, await fedByDeadLetters(run));
  await moveToHolding(run, queues);
  const differences = await compareHeld(run, run.record.counted, inOldQueue);
  const cause =
    'The usual cause is messages with the property expiration, which a queue counts until they reach its head.';
  await refuseShortfall(run, await findShortfall(run, differences), fewerHeld, cause);
  const found = await countAll(run);
  for (const queue of queues) checkRoom(run, queue.name, heldFor(found, queue.name), maxLengthOf(queue));
  const missing = (run.record.missingBefore ?? 0) + reportDifferences(run, differences);
  return { missing, held: queues.map(({ name }) => heldFor(found, name)) };
}

async function awaitFirstCounts(run: MigrationRun): Promise<void> {
  const { queues, retried } = run.record;
  const names = queues.filter(wasQuorum).map(({ name }) => name);
  if (names.length === 0) return;
  // A slow answer must not delay a lease. After an earlier attempt, the counts of the holding queues lag too.
  if (queues.some(isLeased) || retried) return awaitQuorumCounts(run, () => renewLeases(run).then(() => false));
  const areCurrent = () => haveCurrentCounts(run, names);
  if (!(await areCurrent())) await awaitQuorumCounts(run, areCurrent);
}

function compareHeld(run: MigrationRun, before: readonly number[] | undefined, expiryOf: Expiry) {
  const compare = () => compareWith(run, before, expiryOf);
  return run.record.queues.some(wasQuorum) ? settledDifferences(run, compare) : compare();
}

/** A shortfall that passes is recorded, so that the next comparison does not find it again. */
async function checkHeld(run: MigrationRun): Promise<void> {
  const { held, queues, missing = 0 } = run.record;
  const short = (await compareHeld(run, held, inHolding)).filter((one) => one.missing > 0);
  if (short.length === 0) return;
  await refuseShortfall(
    run,
    await findShortfall(run, short),
    fewerHeld,
    lossCauses,
    'its holding queue has lost messages',
  );
  const lost = new Map(short.map((one) => [one.name, one.missing]));
  await run.save({
    held: queues.map(({ name }, index) => recorded(run, held, index) - (lost.get(name) ?? 0)),
    missing: missing + reportDifferences(run, short),
  });
}

/** The plan judged its own counts. A backlog that came later must outlast the return of the consumers. */
async function checkLifetimes(run: MigrationRun, counts: QueuesByName): Promise<void> {
  const [routes, existing] = await Promise.all([run.routes(), run.queues()]);
  for (const queue of replacedQueues(run.record)) {
    const [waiting, lifetime] = [messagesIn(counts, queue.name), backlogLifetime(queue, routes, existing)];
    if (waiting === 0 || lifetime >= 60_000) continue;
    const problem = `queue ${queue.name} now has ${counted(waiting, 'message')}, which would expire after ${lifetime} ms`;
    refuseUnlessAllowed(run, problem, 'Let consumers empty it.', `the messages in queue ${queue.name} expire`);
  }
}

const fewerHeld = 'fewer messages are in the holding queues than were counted before the move';
const lossCauses = 'Messages may have expired, or been transient on a node that restarted.';

async function moveIn(run: MigrationRun): Promise<Partial<Migration>> {
  const { queues, held, missing = 0, movingInSince = run.engine.clock.now() } = run.record;
  if (run.record.movingInSince === undefined) await run.save({ movingInSince });
  await moveHeld(
    run,
    queues.filter((queue) => !returnsLate(queue)),
  );
  const routes = await run.routes();
  let found: QueuesByName = new Map();
  // The queues are new and have no consumers, so an old count can only be too low.
  const differences = await settledDifferences(run, async () => {
    found = await countArrivals(run);
    return compareWith(run, held, inNewQueue(movingInSince), { routes, found });
  });
  const lacking = await findShortfall(run, differences);
  // Clients return despite a shortfall, and its cause can be a queue that has vanished.
  if (lacking.length > 0) await restoreQueues(run);
  const arrived = sum(replacedQueues(run.record).map(({ name }) => messagesIn(found, name) + heldFor(found, name)));
  return { arrived, lacking, missing: missing + reportDifferences(run, differences) };
}

async function countArrivals(run: MigrationRun): Promise<QueuesByName> {
  const { queues, held } = run.record;
  const found = await countAll(run);
  const short = queues
    .map(({ name }) => name)
    .filter((name, index) => messagesIn(found, name) + heldFor(found, name) < recorded(run, held, index));
  return withReadyCounts(run, found, short);
}

export async function moveHeld(run: MigrationRun, queues: readonly PlannedQueue[]): Promise<void> {
  await refuseOverflow(
    run,
    run.record.vhost,
    queues.map(({ name }) => name),
  );
  await moveFromHolding(run, queues);
}

/** Gives the queues with `expires` their messages, and then a full lease, which must outlast their message TTL. */
export async function returnLeased(run: MigrationRun): Promise<void> {
  const leased = run.record.queues.filter(returnsLate);
  if (leased.length === 0) return;
  await moveHeld(run, leased);
  await renewLeases(run);
}

/** Compares earlier counts with the messages in each queue and its holding queues. */
export async function compareWith(
  run: MigrationRun,
  before: readonly number[] | undefined,
  expiryOf: Expiry,
  known?: { readonly routes: Routes; readonly found: QueuesByName },
) {
  const [routes, found] = await Promise.all([known?.routes ?? run.routes(), known?.found ?? countAll(run)]);
  return compareCounts(
    run.record.queues.map((queue, index) => ({
      name: queue.name,
      messages: recorded(run, before, index),
      deadLettersTo: reachedQueues(routes, deadLetterRoute(queue.oldArguments, queue.before.definition)),
      ...expiryOf(queue),
    })),
    (name) => messagesIn(found, name) + heldFor(found, name),
    run.engine.clock.now(),
  );
}

function recorded(run: MigrationRun, counts: readonly number[] | undefined, index: number): number {
  const count = counts?.[index];
  if (count !== undefined) return count;
  throw new CheckFailed('the record of the migration lacks a count, so a loss would go unnoticed', {
    hint: `Return the held messages to their queues: ${run.command('abort')}`,
  });
}

/** Returns whether messages can expire between two counts, and from when. Each queue that holds them has its own TTL. */
type Expiry = (queue: PlannedQueue) => Pick<ExpectedCount, 'hasTtl' | 'expiresFrom'>;

export const inOldQueue: Expiry = ({ oldArguments, before }) => ({
  hasTtl: Number.isFinite(limitOf('message-ttl', oldArguments, before.definition)),
});

const inHolding: Expiry = () => ({ hasTtl: false });

const inNewQueue =
  (since: number): Expiry =>
  (queue) =>
    returnsLate(queue)
      ? inHolding(queue)
      : { hasTtl: false, expiresFrom: since + limitOf('message-ttl', queue.arguments, queue.after.definition) };

const maxLengthOf = (queue: PlannedQueue) => limitOf('max-length', queue.arguments, queue.after.definition);

export async function letIn(run: MigrationRun): Promise<void> {
  const { vhost, defaultQueueType: type, access, done } = run.record;
  const queues = replacedQueues(run.record);
  // After an abort, the default `quorum` would refuse the declarations of the queues that are still classic.
  const needed = type === 'classic' ? 1 : queues.length;
  // A replaced queue with a short lease may have expired since.
  if (type !== undefined && (done.includes('replace') || inForm('new', queues, await run.queues()).length >= needed))
    await changeVhost(run.engine.cluster, vhost, { default_queue_type: type, defaultqueuetype: type });
  if (access !== undefined) await restoreOverflowEarly(run);
  // Clients expect their queues and bindings, even if a lease has run out meanwhile.
  const leased = run.record.queues.filter(isLeased);
  if (access !== undefined && leased.length > 0) {
    if (done.includes('replace')) await restoreQueues(run);
    else await restoreQueues(run, (queue) => oldDeclaration(queue, run.version), leased);
  }
  await restoreAccess(run);
}

export async function cleanUp(run: MigrationRun): Promise<void> {
  await demandOneSide(run.engine);
  await restoreOverflow(run, run.record.vhost);
  await removeHolding(run);
  await restoreQueueLimit(run);
  await returnPermissions(run);
  // A partition that had just begun shows only now. Its other side can bring back what was removed.
  await demandOneSide(run.engine);
  await run.deleteRecord();
}

async function mirroringHint({ api, version, record, engine }: MigrationRun): Promise<readonly string[]> {
  // An upgrade that started this run changes the policies itself.
  if (engine.plan.options.partOf !== undefined || record.command !== undefined) return [];
  const { migration }: MigrationRunOptions = engine.plan.options;
  return leftoverPolicyAdvice(
    await findMirroringPolicies(api, version, record.vhost, migration?.['keep-classic']),
    version,
  );
}

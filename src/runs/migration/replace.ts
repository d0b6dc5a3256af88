import { setConnectionLimit } from '../../api/limits.ts';
import { listPolicies, type Policy } from '../../api/policies.ts';
import { deleteQueue } from '../../api/queues.ts';
import { isFound } from '../../api/refusals.ts';
import { type Binding, deleteExchange, listExchangeNames } from '../../api/topology.ts';
import { mapSideBySide, requestsAtOnce } from '../../async/side-by-side.ts';
import { joinNames } from '../../checks/finding.ts';
import { CheckFailed, DataError } from '../../errors.ts';
import { allEmpty } from '../../queues/prove-empty.ts';
import { policyMismatches, typeOfQueue } from '../../queues/quorum/convert.ts';
import { reassignPolicies } from '../../queues/quorum/policies.ts';
import { mergeDefinitions } from '../../queues/quorum/settings.ts';
import { addBinding, lacking } from '../vhosts/bindings.ts';
import { byQueue, explicitBindings, missingBindings, saveBindings } from './bindings.ts';
import { askIfEmpty, withMessages } from './empty-queues.ts';
import { needsGuard, openRelays } from './entrances.ts';
import { allNames, declarePlanned, moveToHolding, renewLeases } from './holding.ts';
import { restoreRings } from './keep-keys.ts';
import { awaitMembers, demandMembers, findOtherSide, MemberFault } from './members.ts';
import { isSilent, type MigrationRun } from './migration-run.ts';
import { finishDeletions } from './old-replicas.ts';
import { removeOverflowPolicies } from './overflow.ts';
import { temporaryName } from './plan/record.ts';
import { haveSameArguments, inForm, isKept, isPlaceholder, replacedQueues, typesOf } from './plan/targets.ts';
import type { PlannedQueue } from './plan/vhost-plan.ts';
import { closeAndProve, wasQuorum } from './quorum-sources.ts';
import { bindRelay, divert, needingRelays } from './relays.ts';
import { stopShovels } from './shovel-pool.ts';

/**
 * Replaces the emptied queues with the planned ones. The broker confirms and drops a message for a queue that is
 * missing, so no connection is allowed meanwhile. All queues are empty first, so none dead-letters into the gap.
 */
export async function replaceQueues(run: MigrationRun): Promise<void> {
  const { api } = run;
  const { vhost } = run.record;
  for (let attempts = 10; ; attempts--) {
    try {
      await replaceOldQueues(run);
      break;
    } catch (error) {
      // The broker refuses to delete a queue that a dead letter has just reached.
      const isLate = error instanceof DataError && (await hasFilledSource(run));
      const mayReturn = error instanceof MemberFault && error.fault !== 'split' && !run.isReversible;
      if (!(isLate || mayReturn) || attempts === 1) throw error;
    }
  }
  await restoreRings(run);
  // An earlier attempt may have left them. All queues are empty now.
  await removeOverflowPolicies(run, vhost);
  await reassignPolicies(api, vhost, run.version);
  await run.wait(() => compareWithPlan(run));
  await awaitMembers(run, findOtherSide);
  if (run.record.deleting?.length) await run.save({ deleting: [] });
  await setConnectionLimit(api, vhost, undefined);
}

async function replaceOldQueues(run: MigrationRun): Promise<void> {
  const { vhost, queues } = run.record;
  await finishDeletions(run);
  const old = inForm('old', queues, await run.queues());
  const isOld = new Set(old);
  const others = queues.filter((queue) => !isOld.has(queue));
  await run.answeringQueues(others.map(({ name }) => name));
  await restoreQueues(run, undefined, others);
  await renewLeases(run, old);
  if (old.length > 0) await (run.isReversible ? demandMembers(run) : awaitMembers(run));
  const quorum = old.filter(wasQuorum);
  // No deletion of a quorum queue can demand that it is empty, so nothing may reach it after the proof.
  if (quorum.length > 0) await stopShovels(run, { from: vhost, to: vhost });
  await divert(run, quorum);
  await run.repeatMove(async () => {
    const answers = await closeAndProve(run, await sourceNames(run), namesOf(quorum));
    const refilled = withMessages(answers);
    if (refilled.length === 0) return allEmpty(answers);
    await setConnectionLimit(run.api, vhost, undefined);
    await moveToHolding(run, [...old, ...queues.filter(isKept)]);
    return `messages still arrive in ${joinNames(refilled)}`;
  });
  // A shovel of a killed run would declare its source again.
  await stopShovels(run, { from: vhost, to: vhost });
  const bindings = byQueue(await saveBindings(run, old));
  if (old.length === 0) return;
  const [relays, homes, current, needing] = await Promise.all([
    openRelays(run, [...bindings.keys()]),
    run.homes(),
    explicitBindings(run, vhost),
    // A few queues are replaced side by side anyway.
    old.length > requestsAtOnce && !needsGuard(run) ? needingRelays(run) : undefined,
  ]);
  const [bound, { clock }] = [byQueue(current), run.engine];
  let check = { at: clock.now(), passed: demandMembers(run) };
  const checkMembers = () => {
    if (clock.now() - check.at > 1000) check = { at: clock.now(), passed: demandMembers(run) };
    return check.passed;
  };
  await check.passed;
  await run.save({ deleting: namesOf(quorum) });
  const isPlain = ({ name }: PlannedQueue) => {
    const relay = temporaryName(name, 'relay');
    // The relay stays ready: `restoreQueues` binds it if the new queue goes down before it has its bindings.
    return needing?.has(name) === false && !bound.has(relay) && (relays.has(relay) || !bindings.has(name));
  };
  await run.each(
    'replacing queues',
    old.filter((queue) => !isPlain(queue)),
    async (queue) => {
      const own = bindings.get(queue.name) ?? [];
      await bindRelay(run, queue.name, own, bound, relays);
      await checkMembers();
      await replaceQueue(run, queue, own, homes.get(queue.name));
    },
  );
  // Mixed deletions, declarations and bindings would wait for each other's locks in the broker.
  const plain = old.filter(isPlain);
  await run.eachInBulk('deleting queues', plain, (queue) => checkMembers().then(() => deleteOld(run, queue)));
  await run.eachInBulk('declaring queues', plain, (queue) => declareNew(run, queue, homes.get(queue.name)));
  await run.eachInBulk(
    'binding queues',
    plain.flatMap(({ name }) => bindings.get(name) ?? []),
    (binding) => addBinding(run, vhost, binding),
  );
}

const namesOf = (queues: readonly PlannedQueue[]): readonly string[] => queues.map(({ name }) => name);

/** Names the queues that should be empty by now. Waits until they and their holding queues answer. */
async function sourceNames(run: MigrationRun): Promise<readonly string[]> {
  const { queues } = run.record;
  return namesOf([...inForm('old', queues, await run.answeringQueues(allNames(run))), ...queues.filter(isKept)]);
}

const hasFilledSource = async (run: MigrationRun): Promise<boolean> =>
  withMessages(await askIfEmpty(run, await sourceNames(run), { by: 'proven' })).length > 0;

async function replaceQueue(
  run: MigrationRun,
  queue: PlannedQueue,
  bindings: readonly Binding[],
  node: string | undefined,
): Promise<void> {
  const { api, record } = run;
  const { vhost } = record;
  await deleteOld(run, queue);
  // A member that has failed since the last check keeps its replica.
  if (wasQuorum(queue)) await demandMembers(run);
  await declareNew(run, queue, node);
  await mapSideBySide(bindings, (binding) => addBinding(run, vhost, binding));
  if (bindings.length > 0) await deleteExchange(api, vhost, temporaryName(queue.name, 'relay'));
}

/** `if-empty` sees only ready messages. That is enough here: without a connection, no message is unacknowledged. */
const deleteOld = ({ api, record }: MigrationRun, queue: PlannedQueue): Promise<void> =>
  deleteQueue(api, record.vhost, queue.name, wasQuorum(queue) ? {} : { ifEmpty: true, ifUnused: true });

const declareNew = (run: MigrationRun, queue: PlannedQueue, node: string | undefined): Promise<void> =>
  declarePlanned(run, queue, queue.arguments, node).catch((error: unknown) =>
    // Its node may just have failed.
    error instanceof DataError && node !== undefined ? declarePlanned(run, queue) : Promise.reject(error),
  );

/** Repairs interrupted replacements and expired queues: declares the missing ones, adds their saved bindings and removes their relays. */
export async function restoreQueues(
  run: MigrationRun,
  argumentsOf = (queue: PlannedQueue) => queue.arguments,
  queues = run.record.queues,
) {
  const { api, record } = run;
  const { vhost, bindings = [] } = record;
  const present = await run.queues();
  await run.each(
    'declaring missing queues',
    queues.filter(({ name }) => !present.has(name)),
    (queue) => declarePlanned(run, queue, argumentsOf(queue)),
  );
  await renewLeases(
    run,
    queues.filter(({ name }) => !isSilent(present, name)),
  );
  const [names, current] = await Promise.all([listExchangeNames(api, vhost), explicitBindings(run, vhost)]);
  const exchanges = new Set(names);
  // A relay that nothing is bound to is only prepared.
  const inUse = new Set(current.map(({ destination }) => destination));
  const hasSource = ({ source = '' }: Binding) => exchanges.has(source);
  // A queue that is down cannot be bound. Its bindings return with it, or its relay keeps them.
  const ready = new Set<unknown>(
    queues.map(({ name }) => name).filter((name) => !isSilent(present, name) && !isPlaceholder(present.get(name))),
  );
  const missing = lacking(current, bindings);
  const toAdd = missing.filter(({ destination }) => ready.has(destination));
  for (const { source, destination } of toAdd.filter((binding) => !hasSource(binding)))
    run.warn(`exchange ${source} no longer exists, so queue ${destination} is not bound to it`);
  // The order of the bindings matters to a consistent-hash exchange.
  const routes = toAdd.length > requestsAtOnce ? await run.routes() : undefined;
  const inOrder = toAdd.some(({ source = '' }) => routes?.get(source)?.type.startsWith('x-') ?? true);
  const add = (binding: Binding) => addBinding(run, vhost, binding);
  await run.each('binding queues', toAdd.filter(hasSource), add, inOrder ? 1 : requestsAtOnce);
  // A queue that was replaced without its relay, and is down now, must not lose what clients send to it.
  const isInterrupted = !run.isReversible && record.done.at(-1) === 'move-out' && !needsGuard(run);
  const [unbound, bound] = [byQueue(missing.filter(hasSource)), byQueue(current)];
  for (const { name } of isInterrupted ? queues.filter(({ name }) => isSilent(present, name)) : []) {
    if (exchanges.has(temporaryName(name, 'relay')))
      await bindRelay(run, name, unbound.get(name) ?? [], bound, exchanges);
  }
  if (!bindings.every(hasSource)) await run.save({ bindings: bindings.filter(hasSource) });
  const relays = queues
    .filter(({ name }) => ready.has(name))
    .map(({ name }) => temporaryName(name, 'relay'))
    .filter((name) => inUse.has(name));
  await run.each('deleting temporary exchanges', relays, (name) => isFound(deleteExchange(api, vhost, name)));
}

/** Returns true if the new queues in `vhost` have the planned arguments, bindings and policy, or else a difference. */
export async function compareWithPlan(
  run: MigrationRun,
  vhost = run.record.vhost,
  planned = replacedQueues(run.record),
): Promise<true | string> {
  const names = new Set<unknown>(planned.map(({ name }) => name));
  const bindings = run.record.bindings?.filter(({ destination }) => names.has(destination));
  const [queues, policies, operatorPolicies, [unbound]] = await Promise.all([
    run.queues(vhost),
    listPolicies(run.api, vhost),
    listPolicies(run.api, vhost, 'operator-policies'),
    missingBindings(run, vhost, bindings ?? []),
  ]);
  const definitionOf = (all: readonly Policy[], wanted: unknown) => all.find(({ name }) => name === wanted)?.definition;
  for (const queue of planned) {
    const found = queues.get(queue.name);
    if (found === undefined) return `queue ${queue.name} is missing`;
    if (typeOfQueue(found) !== typesOf(queue).to || !haveSameArguments(found.arguments, queue.arguments))
      return `queue ${queue.name} does not have the planned arguments`;
    const actual = mergeDefinitions(
      definitionOf(policies, found.policy),
      definitionOf(operatorPolicies, queue.after.operatorPolicy),
    );
    const keys = policyMismatches(queue, actual, run.version);
    if (keys.length === 0) continue;
    throw new CheckFailed(`the policy of queue ${queue.name} differs from the plan in ${keys.join(', ')}`, {
      hint: `It has ${found.policy || 'no policy'}, and the plan has ${queue.after.policy ?? 'none'}. Correct the policies, then resume.`,
    });
  }
  return unbound === undefined || `queue ${unbound.destination} lacks a binding from exchange ${unbound.source}`;
}

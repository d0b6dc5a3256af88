// While a queue is replaced, its messages wait in a holding queue that is as safe as the old one: a quorum queue for a
// quorum queue, and otherwise a classic queue on the same node, mirrored if the old ones are.

import { printJson } from '../../api/json.ts';
import { connectionLimit } from '../../api/limits.ts';
import { getMessages } from '../../api/messages.ts';
import { hasReadOnlyOperatorPolicies } from '../../api/overview.ts';
import {
  deletePolicy,
  listPolicies,
  type PolicyKind,
  policyBody,
  putPolicy,
  type WholePolicy,
} from '../../api/policies.ts';
import { deleteQueue } from '../../api/queues.ts';
import { isFound } from '../../api/refusals.ts';
import { declareQueue, exchangeItems, listBindings } from '../../api/topology.ts';
import { collectItems } from '../../async/items.ts';
import { joinNames } from '../../checks/finding.ts';
import { refuseDeletions } from '../../definitions/policy-losses.ts';
import { CheckFailed, DataError, NotPermitted, Unavailable } from '../../errors.ts';
import { allEmpty } from '../../queues/prove-empty.ts';
import { typeOfQueue } from '../../queues/quorum/convert.ts';
import { noLimit, type PolicyUser, reassignPolicies } from '../../queues/quorum/policies.ts';
import type { Settings } from '../../queues/quorum/settings.ts';
import { getDefinition } from '../../queues/rules/delivery-limit.ts';
import { declareEntrance } from '../../queues/rules/entrance.ts';
import { deadLetterRoute, readVhostPolicies } from '../../queues/rules/policy.ts';
import { hasSingleConsumer } from '../../queues/single-consumer.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { awaitQuorumCounts } from './counts.ts';
import { askIfEmpty } from './empty-queues.ts';
import { entrancesOf, openEntrances, openRelays, priorityAbove, removeEntrances } from './entrances.ts';
import { fedByLinks } from './federated.ts';
import { demandMembers } from './members.ts';
import { hasMessages, type MigrationRun, messagesIn, type QueuesByName } from './migration-run.ts';
import { type Move, moveMessages } from './move.ts';
import { removeOldReplicas } from './old-replicas.ts';
import { keptQueues } from './plan/kept-queues.ts';
import { holdingQueuesOf, limitingPolicies } from './plan/operator-policies.ts';
import { isTemporary, type Migration, temporaryName, temporaryPrefix } from './plan/record.ts';
import {
  hasUndefinedType,
  isKept,
  isLeased,
  isPlaceholder,
  oldDeclaration,
  replacedQueues,
  returnsLate,
  typesOf,
  withType,
} from './plan/targets.ts';
import type { PlannedQueue } from './plan/vhost-plan.ts';
import { liftQueueLimit } from './queue-limit.ts';
import { quorumWithoutLimit, wasQuorum } from './quorum-sources.ts';

export const policyKinds: readonly PolicyKind[] = ['policies', 'operator-policies'];

/** Does all that can be done while clients still work: policies, holding queues with their exchanges, and a try of each new declaration. */
export async function prepare(run: MigrationRun): Promise<void> {
  const { api, record } = run;
  const { vhost, queues, copies } = record;
  await run.save();
  await demandMembers(run);
  await liftQueueLimit(run);
  for (const kind of policyKinds) await putHoldingPolicy(run, kind);
  const writes = copies.map((policy) => ({ kind: policy.kind, vhost, name: policy.name, policy }));
  const own = new Set(queues.map(({ name }) => name));
  const hint = `No queue was changed. End this run, and plan it again: ${run.command('abort')}`;
  // The plan keeps the copies away from the other queues that it knows.
  await refuseDeletions(api, writes, run.version, hint, ({ name }) => !own.has(name));
  for (const copy of copies) await writePolicy(run, vhost, copy, copy.kind);
  const distinct = new Map(replacedQueues(record).map((queue) => [printJson(queue.arguments), queue]));
  await run.each('trying the new arguments', [...distinct.values()], async ({ name, arguments: args }) => {
    await declareDurable(run, temporaryName(name, 'probe'), args).catch((cause: unknown) => {
      if (!(cause instanceof DataError)) throw cause;
      const hint = `No queue was changed, and no client was disconnected. To end this run: ${run.command('abort')}`;
      throw new CheckFailed(`the broker refuses a test queue with the new arguments of ${name}: ${cause.message}`, {
        hint,
        cause,
      });
    });
    await isFound(deleteQueue(api, vhost, temporaryName(name, 'probe')));
  });
  await declareHoldings(run, queues);
  await openEntrances(
    run,
    vhost,
    entrancesOf(
      run,
      queues.map((queue) => moveOutOf(run, queue)),
    ),
  );
  const bindings = await listBindings(api, vhost, ['source', 'destination']);
  const bound = new Set(bindings.filter(({ source }) => source !== '').map(({ destination }) => destination));
  await openRelays(
    run,
    replacedQueues(record)
      .map(({ name }) => name)
      .filter((name) => bound.has(name)),
  );
  if (queues.length > 1) await run.roundTrip();
}

/** Clients create and fill delay queues until the lock-out, so the kept queues are chosen again after it. */
export async function addKeptQueues(run: MigrationRun): Promise<void> {
  const { api, record, version } = run;
  const [present, all, routes] = await Promise.all([run.queues(), readVhostPolicies(api, record.vhost), run.routes()]);
  const replaced = replacedQueues(record);
  const found = keptQueues({ ...all, queues: [...present.values()], routes }, replaced, version);
  const planned = new Map(record.queues.filter(isKept).map((queue) => [queue.name, queue]));
  const added = found.filter(({ name }) => !planned.has(name));
  if (added.length > 0) {
    await run.save({ queues: [...record.queues, ...added] });
    const names = joinNames(added.map(({ name }) => name));
    run.warn(
      `the run also moves the messages of ${names} to holding queues and back, so their message TTL starts again`,
    );
  }
  await renewLeases(run);
  // An earlier process may have died between the record and these declarations.
  const isMissing = (name: string) => !present.has(name) || isPlaceholder(present.get(name));
  const lacking = run.record.queues.filter(
    (queue) => isKept(queue) && (added.includes(queue) || isMissing(temporaryName(queue.name, 'holding'))),
  );
  if (lacking.length === 0) return;
  for (const kind of policyKinds) await putHoldingPolicy(run, kind);
  await declareHoldings(run, lacking);
}

/** A declaration renews the lease of a classic queue, and brings back one that has expired. */
export const renewLeases = (run: MigrationRun, queues = run.record.queues): Promise<void> =>
  run.each('keeping queues from expiring', queues.filter(isLeased), (queue) => renewLease(run, queue));

async function renewLease(run: MigrationRun, queue: PlannedQueue): Promise<void> {
  const { api, record, version } = run;
  const request = getDefinition(api, record.vhost, queue.name);
  const found = (await isFound(request)) ? await request : undefined;
  if (!found && record.deleting?.includes(queue.name)) return;
  const planned = record.done.includes('replace') ? queue.arguments : oldDeclaration(queue, version);
  if (!found && !isKept(queue) && record.counted === undefined)
    run.warn(`queue ${queue.name} has expired with any messages that it had, so it is declared again`);
  const args = { ...found?.arguments };
  await declarePlanned(
    run,
    queue,
    !found ? planned : hasUndefinedType(args) ? args : withType(args, typeOfQueue(found), version),
  );
}

/** Only a consumer or a fetch renews the lease of a quorum queue. One with a single active consumer refuses a fetch. */
export const renewQuorumLeases = (run: MigrationRun): Promise<void> =>
  run.each(
    'keeping queues from expiring',
    run.record.queues.filter(
      (queue) => returnsLate(queue) && typesOf(queue).to === 'quorum' && !hasSingleConsumer(queue),
    ),
    ({ name }) =>
      isFound(getMessages(run.api, run.record.vhost, name, { count: 1, ackmode: 'ack_requeue_true', truncate: 0 })),
  );

export const declarePlanned = (
  { api, record }: MigrationRun,
  queue: PlannedQueue,
  args = queue.arguments,
  node?: string,
): Promise<void> =>
  declareQueue(api, record.vhost, queue.name, { durable: !queue.transient, auto_delete: false, arguments: args, node });

export const declareDurable = (
  { api, record }: MigrationRun,
  name: string,
  args: Settings,
  node?: string,
): Promise<void> => declareQueue(api, record.vhost, name, { durable: true, auto_delete: false, arguments: args, node });

export function writePolicy(
  { api }: MigrationRun,
  vhost: string,
  policy: WholePolicy,
  kind?: PolicyKind,
): Promise<void> {
  return putPolicy(api, vhost, policy.name, policyBody(policy), kind);
}

export async function putHoldingPolicy(run: MigrationRun, kind: PolicyKind): Promise<void> {
  const { vhost, queues } = run.record;
  const storage = {
    ...(hasFeature(run.version, 'lazy_mode') && { 'queue-mode': 'lazy' }),
    ...(queues.some(({ mirrored }) => mirrored) && {
      'ha-mode': 'exactly',
      'ha-params': 3,
      'ha-sync-mode': 'automatic',
    }),
  };
  await putTemporaryPolicy(run, vhost, kind, holdingQueuesOf(queues), storage);
}

/** Outranks all policies, so that their limits and TTLs do not reach the temporary objects. */
export async function putTemporaryPolicy(
  run: MigrationRun,
  vhost: string,
  kind: PolicyKind,
  holders: readonly PolicyUser[],
  storage: Settings = {},
) {
  const { copies } = run.record;
  const present = await listPolicies(run.api, vhost, kind);
  const isOperator = kind === 'operator-policies';
  const rivals = [...present, ...copies.filter((copy) => copy.kind === kind)];
  if (isOperator && present.length === 0) return;
  const isReadOnly = isOperator && (await hasReadOnlyOperatorPolicies(run.api));
  if (isReadOnly && limitingPolicies(rivals, holders, run.version).length === 0) return;
  const policy = {
    name: `${temporaryPrefix}holding`,
    pattern: `^${temporaryPrefix.replace('.', '\\.')}`,
    priority: priorityAbove([...present.filter((one) => !isTemporary(one)), ...copies]),
    'apply-to': isOperator ? 'queues' : 'all',
    definition: noLimit,
  };
  await writePolicy(run, vhost, policy, kind);
  if (isOperator || Object.keys(storage).length === 0) return;
  // Quorum queues ignore a policy with these keys, and keep the one above.
  const { name, priority } = policy;
  const definition = { ...noLimit, ...storage };
  await writePolicy(run, vhost, { ...policy, name: `${name}-classic`, priority: priority + 1, definition });
}

async function declareHoldings(run: MigrationRun, queues: readonly PlannedQueue[]): Promise<void> {
  const { vhost } = run.record;
  const [present, homes] = await Promise.all([run.queues(), run.homes()]);
  await run.each('declaring holding queues', queues, (queue) =>
    declareHolding(run, queue, async (name, args) => {
      if (hasMessages(present, name)) return;
      // An earlier run has used the same name, and an earlier process may have left its declaration half done.
      if (wasQuorum(queue)) await removeOldReplicas(run, vhost, name);
      await declareDurable(run, name, args, homes.get(queue.name));
    }),
  );
  if (queues.some(wasQuorum)) await reassignPolicies(run.api, vhost, run.version);
}

/** A message can expire while it is held. If its queue dead-letters, a second queue keeps it until its target is back. */
async function declareHolding(
  run: MigrationRun,
  queue: PlannedQueue,
  declare: (name: string, args: Settings) => Promise<void>,
): Promise<void> {
  const { name, oldArguments, before } = queue;
  const [holding, expired] = holdingNames(name);
  const storage = wasQuorum(queue)
    ? { ...quorumWithoutLimit(run), 'x-quorum-initial-group-size': run.engine.plan.members.length }
    : { 'x-queue-type': 'classic' };
  const { exchange, routingKey } = deadLetterRoute(oldArguments, before.definition);
  if (exchange === undefined) return declare(holding, storage);
  await declare(expired, storage);
  await declareEntrance(run, run.record.vhost, expired, expired);
  const strategy = oldArguments['x-dead-letter-strategy'] ?? before.definition?.['dead-letter-strategy'];
  const isCertain = wasQuorum(queue) && strategy === 'at-least-once';
  await declare(holding, {
    ...storage,
    'x-dead-letter-exchange': expired,
    'x-dead-letter-routing-key': routingKey,
    ...(isCertain && { 'x-dead-letter-strategy': strategy, 'x-overflow': 'reject-publish' }),
  });
}

export const holdingNames = (queue: string) =>
  [temporaryName(queue, 'holding'), temporaryName(queue, 'expired')] as const;

/** False before the first move, and once the holding queues are being deleted. */
export const mayHold = ({ counted, retried, emptied }: Migration): boolean =>
  (counted !== undefined || retried === true) && !emptied;

export const heldFor = (queues: QueuesByName, name: string): number => messagesIn(queues, ...holdingNames(name));

/** Names the migrated queues and their holding queues. */
export const allNames = ({ record }: MigrationRun): readonly string[] =>
  record.queues.flatMap(({ name }) => [name, ...holdingNames(name)]);

export const countAll = (run: MigrationRun): Promise<QueuesByName> => run.countedQueues(allNames(run));

/** Empties the queues. If federation links fill some of them, the connection limit can be 0 afterwards. */
export async function moveToHolding(run: MigrationRun, queues: readonly PlannedQueue[]): Promise<void> {
  const { vhost } = run.record;
  const moves = queues.map((queue) => moveOutOf(run, queue));
  const fed = await fedByLinks(run);
  const linked = moves.filter(({ source }) => fed.has(source));
  await moveMessages(
    run,
    moves.filter(({ source }) => !fed.has(source)),
  );
  if (linked.length > 0) await moveMessages(run, linked, { from: vhost, to: vhost }, { keepsLinksOut: true });
}

/** A shovel would also declare a source that has expired again, but without its arguments. */
const renewalOf = (run: MigrationRun, queue: PlannedQueue): Move['renew'] =>
  isLeased(queue) ? () => renewLease(run, queue) : undefined;

const moveOutOf = (run: MigrationRun, queue: PlannedQueue): Move => ({
  name: temporaryName(queue.name, 'out'),
  source: queue.name,
  target: { queue: temporaryName(queue.name, 'holding') },
  backlog: queue,
  renew: renewalOf(run, queue),
});

export const moveFromHolding = (run: MigrationRun, queues = run.record.queues): Promise<void> =>
  emptyHolding(
    run,
    queues.map((queue) => ({
      name: temporaryName(queue.name, 'in'),
      backlog: queue,
      source: temporaryName(queue.name, 'holding'),
      target: { queue: queue.name },
      renew: renewalOf(run, queue),
    })),
  );

/** A move ends at a count of 0, which a quorum queue may have published before its last messages came. */
const emptyHolding = (run: MigrationRun, moves: readonly Move[]): Promise<void> =>
  run.repeatMove(async () => {
    await moveMessages(run, moves);
    if (!run.record.queues.some(wasQuorum)) return true;
    const answer = await areEmpty(
      run,
      moves.map(({ source }) => source),
    );
    if (answer !== true) await awaitQuorumCounts(run);
    return answer;
  });

async function areEmpty(run: MigrationRun, names: readonly string[]): Promise<true | string> {
  try {
    return allEmpty(await askIfEmpty(run, names, { by: 'fetch' }));
  } catch (error) {
    // A fetch needs a connection, and clients may have taken all.
    const isRefused = error instanceof DataError || error instanceof NotPermitted || error instanceof Unavailable;
    if (!isRefused || (await connectionLimit(run.api, run.record.vhost)) === undefined) throw error;
    return allEmpty(await askIfEmpty(run, names, { by: 'wait' }));
  }
}

/** Sends the messages that expired while they were held to the dead letter exchanges of their queues. */
export async function forwardExpired(run: MigrationRun): Promise<void> {
  const all = await collectItems(exchangeItems(run.api, run.record.vhost, ['name', 'internal']));
  const exchanges = new Map(all.map((exchange) => [exchange.name, exchange]));
  const moves = run.record.queues.flatMap((queue): Move[] => {
    const { exchange } = deadLetterRoute(queue.oldArguments, queue.before.definition);
    if (exchange === undefined) return [];
    // Without that exchange, the queue itself gets them back: rabbitctl discards nothing.
    const found = exchanges.get(exchange);
    const target = found ? { exchange, internal: found.internal === true } : { queue: queue.name };
    return [
      {
        name: temporaryName(queue.name, 'dead-letters'),
        source: temporaryName(queue.name, 'expired'),
        target,
        backlog: queue,
      },
    ];
  });
  if (moves.length > 0) await emptyHolding(run, moves);
}

/** Deletes the temporary objects. Throws CheckFailed, and deletes nothing, if a holding queue has a message. */
export async function removeHolding(run: MigrationRun): Promise<void> {
  const { api, record } = run;
  const names = record.queues.flatMap(({ name }) => holdingNames(name));
  run.lists.forget();
  const queues = await run.queues();
  // A quorum queue that is half declared or half deleted answers no question.
  if (mayHold(record) || (!record.emptied && names.some((name) => hasMessages(queues, name))))
    await demandEmpty(run, names);
  const holding = names.filter((name) => queues.has(name));
  const isQuorum = (name: string) => queues.get(name)?.type === 'quorum';
  if (holding.some(isQuorum)) await run.save({ emptied: true });
  await run.each('deleting holding queues', holding, (name) =>
    isFound(deleteQueue(api, record.vhost, name, isQuorum(name) ? {} : { ifEmpty: true, ifUnused: true })),
  );
  const probes = record.queues.map(({ name }) => temporaryName(name, 'probe')).filter((name) => queues.has(name));
  await run.each('deleting test queues', probes, (name) => isFound(deleteQueue(api, record.vhost, name)));
  await removeEntrances(run, record.vhost);
  await removeTemporaryPolicies(run, record.vhost);
}

async function demandEmpty(run: MigrationRun, names: readonly string[]): Promise<void> {
  await run.answeringQueues(allNames(run));
  const answer = await areEmpty(run, names);
  if (answer === true) return;
  const hint = `To return them to their queue, which keeps its present type and arguments: ${run.command('abort')}`;
  throw new CheckFailed(answer, { hint });
}

export async function removeTemporaryPolicies(
  { api }: MigrationRun,
  vhost: string,
  prefix = temporaryPrefix,
): Promise<void> {
  for (const kind of policyKinds) {
    const policies = (await listPolicies(api, vhost, kind)).filter(({ name }) => name?.startsWith(prefix));
    for (const { name = '' } of policies) await isFound(deletePolicy(api, vhost, name, kind));
  }
}

// A relay is an exchange with the bindings of a queue, and leads to its holding queue. It catches the messages that the
// broker routes by itself while clients are out, and keeps auto-delete exchanges alive.

import type { Queue } from '../../api/queues.ts';
import { isFound } from '../../api/refusals.ts';
import { type Binding, bindingsBetween, type Exchange, exchangeItems, unbind } from '../../api/topology.ts';
import { collectItems } from '../../async/items.ts';
import { mapSideBySide } from '../../async/side-by-side.ts';
import { declareEntrance } from '../../queues/rules/entrance.ts';
import { deadLetterRoute } from '../../queues/rules/policy.ts';
import { reachedQueues } from '../../queues/rules/routes.ts';
import { addBinding, lacking } from '../vhosts/bindings.ts';
import { byQueue, explicitBindings, saveBindings } from './bindings.ts';
import { readPolicies } from './counts.ts';
import { markRings } from './keep-keys.ts';
import type { MigrationRun } from './migration-run.ts';
import { isTemporary, temporaryName } from './plan/record.ts';
import { isLeased, replacedQueues, typesOf } from './plan/targets.ts';
import type { PlannedQueue } from './plan/vhost-plan.ts';

/** Moves the bindings of the queues to their relays. A message that comes between the two requests arrives twice. */
export async function divert(run: MigrationRun, queues: readonly PlannedQueue[]): Promise<void> {
  if (queues.length === 0) return;
  const { vhost } = run.record;
  await markRings(run);
  const saved = byQueue(await saveBindings(run, queues));
  const bound = byQueue(await explicitBindings(run, vhost));
  await run.each('opening relays', queues, async ({ name }) => {
    const own = saved.get(name) ?? [];
    await bindRelay(run, name, own, bound);
    for (const source of new Set(own.map(({ source = '' }) => source))) {
      const ends = { vhost, source, destination: name, destination_type: 'queue' } as const;
      await mapSideBySide(await bindingsBetween(run.api, ends), ({ properties_key = '' }) =>
        isFound(unbind(run.api, ends, properties_key)),
      );
    }
  });
}

/** `bound` has the present bindings by destination, and `open` the relays that lead to their holding queues. */
export async function bindRelay(
  run: MigrationRun,
  queue: string,
  bindings: readonly Binding[],
  bound: ReadonlyMap<string, readonly Binding[]>,
  open?: ReadonlySet<string>,
): Promise<void> {
  const { vhost } = run.record;
  const relay = temporaryName(queue, 'relay');
  const wanted = bindings.map((binding): Binding => ({ ...binding, destination: relay, destination_type: 'exchange' }));
  const missing = lacking(bound.get(relay) ?? [], wanted);
  if (missing.length > 0 && !open?.has(relay))
    await declareEntrance(run, vhost, relay, temporaryName(queue, 'holding'));
  await mapSideBySide(missing, (binding) => addBinding(run, vhost, binding));
}

/** Returns the replaced queues that may never be empty, because the messages of a queue outside the run can expire into them. */
export async function fedByDeadLetters(run: MigrationRun): Promise<readonly PlannedQueue[]> {
  const { vhost, queues } = run.record;
  const held = new Set<unknown>(queues.map(({ name }) => name));
  const others = [...(await run.queues()).values()].filter(
    (queue) => queue.messages !== 0 && !held.has(queue.name) && !isTemporary(queue),
  );
  if (others.length === 0) return [];
  const [routes, policyOf] = await Promise.all([run.routes(), readPolicies(run, vhost)]);
  const fed = new Set(
    others.flatMap((queue) => reachedQueues(routes, deadLetterRoute(queue.arguments, policyOf(queue)))),
  );
  return replacedQueues(run.record).filter(({ name }) => fed.has(name));
}

/**
 * Names the queues that need their relays while they are replaced: those that the broker can reach without any
 * connection, and those behind an exchange that would vanish or change with their bindings.
 */
export async function needingRelays(run: MigrationRun): Promise<ReadonlySet<string>> {
  const { vhost, queues } = run.record;
  const [routes, exchanges, present, policyOf, relayed] = await Promise.all([
    run.routes(),
    collectItems(exchangeItems(run.api, vhost, ['name', 'type', 'auto_delete'])),
    run.queues(),
    readPolicies(run, vhost),
    relayedQueues(run),
  ]);
  const isPlain = ({ name = '', type = '', auto_delete }: Exchange) =>
    auto_delete === false &&
    ['direct', 'fanout', 'topic', 'headers'].includes(type) &&
    !name.startsWith('amq.rabbitmq.') &&
    !routes.get(name)?.isFederated;
  const deadLettersOf = (queue: Queue = {}) => reachedQueues(routes, deadLetterRoute(queue.arguments, policyOf(queue)));
  const own = new Set<unknown>(queues.map(({ name }) => name));
  const needing = new Set([
    ...exchanges
      .filter((exchange) => !isPlain(exchange))
      .flatMap(({ name }) => reachedQueues(routes, { exchange: name })),
    ...[...present.values()].filter((queue) => !own.has(queue.name) && !isTemporary(queue)).flatMap(deadLettersOf),
    // The routes do not lead to these now, but will again before the other queues are replaced.
    ...relayed.map(({ name }) => name),
    // A quorum queue has passed its bindings to its relay, and one with a lease could expire between two phases.
    ...queues.filter((queue) => typesOf(queue).from === 'quorum' || isLeased(queue)).map(({ name }) => name),
  ]);
  // What reaches a queue can leave it as a dead letter, by its old settings or its new ones.
  const planned = new Map(
    queues.map((queue) => [queue.name, deadLetterRoute(queue.arguments, queue.after.definition)]),
  );
  for (const name of needing)
    for (const next of [...deadLettersOf(present.get(name)), ...reachedQueues(routes, planned.get(name) ?? {})])
      needing.add(next);
  return needing;
}

/** Returns the queues whose relays have bindings. */
export async function relayedQueues(run: MigrationRun): Promise<readonly PlannedQueue[]> {
  const bound = byQueue(await explicitBindings(run, run.record.vhost));
  return run.record.queues.filter(({ name }) => bound.has(temporaryName(name, 'relay')));
}

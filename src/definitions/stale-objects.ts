// Decides what `import_definitions --prune` may remove from one virtual host. It asks the cluster nothing.

import type { Fields, ObjectKind } from '../api/definitions.ts';
import type { Policy } from '../api/policies.ts';
import type { Queue } from '../api/queues.ts';
import { asRecord } from '../api/shapes.ts';
import type { Binding } from '../api/topology.ts';
import { mayMatch, winningPolicies } from '../queues/policies.ts';
import { typeOfQueue } from '../queues/quorum/convert.ts';
import { deadLetterRoute, policyDefinitionOf } from '../queues/rules/policy.ts';
import { delayingType, reachedQueues, routesOf } from '../queues/rules/routes.ts';
import { hashExchangeType } from '../queues/shards.ts';
import { DefinedObject, type DefinedObjects, displayName } from './defined-objects.ts';
import { kindSpecs } from './document.ts';
import { isOwnObject } from './own-objects.ts';
import { deletesExchange, type Harm, leavesRing, type StaleBindings } from './stale-bindings.ts';

/** In the order of their removal. A topic permission only restricts, so it goes after the permission. */
export const prunedKinds = ['queues', 'bindings', 'exchanges', 'policies', 'permissions', 'topic_permissions'] as const;

/** The objects of a virtual host after the import of `file`, which has the `lists`. */
export interface Inventory {
  readonly vhost: string;
  readonly version: string;
  readonly file: DefinedObjects;
  readonly lists: ReadonlySet<string>;
  readonly objects: Readonly<Record<(typeof prunedKinds)[number] | 'parameters', readonly Fields[]>>;
}

export interface StaleObjects extends StaleBindings {
  /** The queues to which removable queues send their dead letters. */
  readonly deadLetterTargets: ReadonlySet<string>;
}

type Route = Parameters<typeof reachedQueues>[1];

export const idOf = (kind: ObjectKind, record: Fields): string => `${kind} ${displayName(kind, record)}`;

/** Returns the objects that the file lacks, of the kinds whose list it has. Omits what no definitions declare. */
export function findStaleObjects({ file, lists, objects }: Inventory): readonly DefinedObject[] {
  const exclusive = new Set(objects.queues.flatMap(({ name, exclusive }) => (exclusive ? [name] : [])));
  const isExclusive = (kind: ObjectKind, { name, destination, destination_type }: Fields) =>
    kind === 'queues' ? exclusive.has(name) : destination_type === 'queue' && exclusive.has(destination);
  return prunedKinds.flatMap((kind) =>
    (lists.has(kind) ? objects[kind] : [])
      .filter((record) => !file.has(kind, record) && !isOwnObject(kind, record) && !isExclusive(kind, record))
      .map((record) => new DefinedObject(kind, record, file)),
  );
}

/** Spares the stale objects for which `harmOf` has a reason, and all that they and the remaining objects need. */
export function judgeStaleObjects(
  inventory: Inventory,
  harmOf: (object: DefinedObject) => Harm | undefined,
): StaleObjects {
  const { vhost, version, file, objects } = inventory;
  const stale = new Map(findStaleObjects(inventory).map((object) => [idOf(object.kind, object.record), object]));
  if (stale.size === 0) return { removable: [], spared: [], deadLetterTargets: new Set() };
  const queues = new Map(objects.queues.map((queue: Queue) => [String(queue.name), queue]));
  const bindings: readonly Binding[] = objects.bindings;
  const inbound = Map.groupBy(bindings, (binding) => idOf(...endOf(binding)));
  const kept = new Map<string, Harm>();
  const stays = (kind: ObjectKind, record: Fields) => !stale.has(idOf(kind, record)) || kept.has(idOf(kind, record));
  const routesBy = (policies: readonly Policy[], routing: readonly Binding[]) => {
    const withPolicy = (one: Fields) => ({ ...one, policy: policiesOf(policies, one, version)[0]?.name ?? null });
    return routesOf({ exchanges: objects.exchanges.map(withPolicy), bindings: routing }, policies);
  };
  const routes = routesBy(objects.policies, bindings);
  const deadLettersOf = (queue: Queue = {}, policies: readonly Policy[] = objects.policies) =>
    deadLetterRoute(queue.arguments, policyDefinitionOf(queue, { policies, operatorPolicies: [] }, version));

  const pending: [ObjectKind, Fields, Harm][] = [];
  const keep = (kind: ObjectKind, record: Fields, harm: Harm, passedOn = harm) => {
    if (kept.has(idOf(kind, record))) return;
    kept.set(idOf(kind, record), harm);
    pending.push([kind, record, passedOn]);
  };
  const keepIfStale = (kind: ObjectKind, { name }: Fields, harm: Harm) => {
    const object = stale.get(idOf(kind, { name }));
    if (object) keep(kind, object.record, harm);
  };
  const followed = new Set<string>();
  /** Keeps all that a message can pass on this route, also as a dead letter of the queues that it reaches. */
  const keepRoute = (first: Route, harm: Harm) => {
    const open = [first];
    for (const route of open) {
      if (route.exchange === undefined || followed.has(JSON.stringify(route))) continue;
      followed.add(JSON.stringify(route));
      const [targets, passed] = [new Set(reachedQueues(routes, route)), new Set([route.exchange])];
      for (const name of passed) {
        keepIfStale('exchanges', { name }, harm);
        const { bindings: outbound = [], alternate } = routes.get(name) ?? {};
        if (alternate !== undefined) passed.add(alternate);
        for (const binding of outbound) {
          const { destination = '', destination_type: type } = binding;
          if (type === 'exchange') passed.add(destination);
          if (type === 'exchange' || targets.has(destination)) keep('bindings', binding, harm);
        }
      }
      for (const name of targets) keepIfStale('queues', { name }, harm);
      open.push(...targets.values().map((name) => deadLettersOf(queues.get(name))));
    }
  };
  const keepNeeds = (kind: ObjectKind, record: Fields, harm: Harm) => {
    if (kind === 'bindings') {
      keepIfStale('exchanges', { name: record.source }, harm);
      keepIfStale(...endOf(record), harm);
    }
    if (kind !== 'queues' && kind !== 'exchanges') return;
    const route = kind === 'queues' ? deadLettersOf(record) : { exchange: routes.get(String(record.name))?.alternate };
    keepRoute(route, harm);
    for (const binding of inbound.get(idOf(kind, record)) ?? []) {
      keep('bindings', binding, harm);
      // Without a key of its own, a dead letter goes to the queue that its first routing key names.
      if (route.exchange === '')
        keepRoute({ ...route, routingKey: deadLettersOf(record).routingKey ?? binding.routing_key }, harm);
    }
    for (const { name } of policiesOf(objects.policies, record, version, kind)) keepIfStale('policies', { name }, harm);
  };

  /** The remaining objects must not be left with a route that leads nowhere, or lose their exchange. */
  const keepForRemaining = () => {
    const lasting = bindings.filter((binding) => stays('bindings', binding) && stays(...endOf(binding)));
    for (const binding of lasting)
      keepIfStale('exchanges', { name: binding.source }, needed(`${binding.destination} is bound to it`));
    const policies = objects.policies.filter((policy) => stays('policies', policy));
    const left = routesBy(policies, lasting);
    const senders = new Map<string, readonly [Route, string]>();
    const send = (route: Route, who: string) => senders.set(JSON.stringify(route), [route, who]);
    for (const [name, queue] of queues)
      if (stays('queues', queue)) send(deadLettersOf(queue, policies), `the dead letters of queue ${name}`);
    for (const [name, { alternate }] of left)
      if (stays('exchanges', { name })) send({ exchange: alternate }, `the unroutable messages of exchange ${name}`);
    for (const { name, value } of objects.parameters) send(shovelRoute(value), `the messages of shovel ${name}`);
    const isLasting = (name: string) => stays('queues', { name }) && !isTransient(queues.get(name) ?? {});
    for (const [route, who] of senders.values())
      if (!stays('exchanges', { name: route.exchange }) || !reachedQueues(left, route).some(isLasting))
        keepRoute(route, needed(`${who} need it`));
    const endsWithClient = ({ destination = '', destination_type: type }: Binding) =>
      type === 'queue' && (!isLasting(destination) || queues.get(destination)?.auto_delete);
    for (const { name, type, auto_delete } of objects.exchanges) {
      const [source, remaining] = [String(name), left.get(String(name))?.bindings ?? []];
      const wouldEnd = auto_delete && remaining.every(endsWithClient) && !isOwnObject('exchanges', { name, type });
      for (const binding of routes.get(source)?.bindings ?? []) {
        const { destination = '' } = binding;
        if (wouldEnd) keep('bindings', binding, deletesExchange(vhost, source));
        if (type === hashExchangeType && remaining.some((other) => other.destination === destination))
          keep('bindings', binding, leavesRing(vhost, source, destination));
      }
    }
  };

  for (const object of stale.values()) {
    const harm = harmOf(object);
    if (harm) keep(object.kind, object.record, harm, needed(`${kindSpecs[object.kind].noun} ${object.name} needs it`));
  }
  for (const [exchange, { type }] of routes) if (type === delayingType) keepRoute({ exchange }, delays(exchange));
  for (const [name, queue] of queues)
    if (isTransient(queue) && !file.has('queues', queue))
      pending.push(['queues', queue, needed(`queue ${name} needs it`)]);
  for (const { record, name } of file.ofKind('bindings')) keep('bindings', record, needed(`the file binds ${name}`));
  do {
    for (const next of pending) keepNeeds(...next);
    pending.length = 0;
    keepForRemaining();
  } while (pending.length > 0);

  // The lowest policy goes first, so that none comes into force for a moment.
  const removable = [...stale]
    .flatMap(([id, object]) => (kept.has(id) ? [] : object))
    .toSorted((one, other) => Number(one.record.priority ?? 0) - Number(other.record.priority ?? 0));
  const leaving = removable.filter(({ kind }) => kind === 'queues').map(({ record }) => deadLettersOf(record));
  return {
    removable,
    spared: [...kept].flatMap(([id, harm]) => [stale.get(id) ?? []].flat().map((object) => ({ object, harm }))),
    deadLetterTargets: new Set(
      Map.groupBy(leaving, (route) => JSON.stringify(route))
        .values()
        .flatMap(([route = {}]) => reachedQueues(routes, route)),
    ),
  };
}

const needed = (problem: string): Harm => ({ rule: 'needed', problem, remedy: '' });

const delays = (exchange: string): Harm => ({
  rule: 'delayed',
  problem: `exchange ${exchange} may hold delayed messages, which no queue counts`,
  remedy: 'Stop its publishers, wait for the longest delay, and then delete these objects yourself.',
});

const isTransient = (queue: Queue): boolean => Boolean(queue.exclusive) || isOwnObject('queues', queue);

const endOf = ({ destination: name, destination_type: type }: Fields) =>
  [type === 'queue' ? 'queues' : 'exchanges', { name }] as const;

/** The policies of which a queue or exchange has one. If only the broker can tell, all that may match. */
function policiesOf(policies: readonly Policy[], object: Fields, version: string, kind = 'exchanges') {
  const name = String(object.name);
  const target = kind === 'queues' ? { name, queueType: typeOfQueue(object) } : { name };
  return winningPolicies(policies, target, version) ?? policies.filter((policy) => mayMatch(policy, name));
}

function shovelRoute(value: unknown): Route {
  const { 'dest-queue': queue, 'dest-exchange': exchange, 'dest-exchange-key': key } = asRecord(value);
  return (queue === undefined ? { exchange, routingKey: key } : { exchange: '', routingKey: queue }) as Route;
}

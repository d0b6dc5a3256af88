import { parseJson } from '../../api/json.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { listNodes } from '../../api/nodes.ts';
import { listPolicies } from '../../api/policies.ts';
import { deleteQueue, listEveryQueue, listQueues, type Queue } from '../../api/queues.ts';
import { isFound, mapNotFound, noSuchVhost } from '../../api/refusals.ts';
import {
  type Binding,
  bind,
  declareExchange,
  declareQueue,
  type Exchange,
  type ExchangeDefinition,
  exchangeItems,
  listBindings,
  type QueueDefinition,
} from '../../api/topology.ts';
import { collectItems } from '../../async/items.ts';
import { joinNames } from '../../checks/finding.ts';
import type { ClusterState } from '../../cluster/stored-runs/state-name.ts';
import { CheckFailed, Defect, TimedOut } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import { countMessages, quorumCountLagMs, totalMessages } from '../../queues/message-counts.ts';
import { allEmpty, type EmptinessRequest, judgeCount, proveEmpty, type QueueCount } from '../../queues/prove-empty.ts';
import { isServing, parseShardName } from '../../queues/shards.ts';
import { wasNamed } from '../../runs/engine/consent.ts';
import type { Engine } from '../../runs/engine/engine.ts';
import type { ClusterProcedure } from '../../runs/engine/procedure.ts';
import { waitUntil } from '../../runs/engine/wait-until.ts';
import type { ShardingPlan, ShardLayout } from './options.ts';
import type { Progress } from './progress.ts';

// Reads and changes the objects of a sharded queue. Each change looks at the cluster first, so it can be repeated.

type Place = Pick<ShardLayout, 'vhost' | 'name'>;
type NamedQueue = Queue & { readonly name: string };

export interface Topology {
  /** The exchange of that name, whatever its type. */
  readonly exchange: Exchange | undefined;
  readonly shards: readonly NamedQueue[];
  /** From the exchange to its shards. */
  readonly bindings: readonly Binding[];
  /** Between the exchange or a shard and another object. */
  readonly otherBindings: readonly Binding[];
}

/** Throws DataError if the virtual host does not exist. */
export async function readTopology(api: ManagementApi, place: Place): Promise<Topology> {
  const { vhost, name } = place;
  const reads = Promise.all([
    collectItems(exchangeItems(api, vhost)),
    readShards(api, place),
    listBindings(api, vhost),
  ]);
  const [exchanges, shards, all] = await mapNotFound(reads, noSuchVhost(vhost));
  const toShard = ({ destination, destination_type }: Binding) =>
    destination_type === 'queue' && parseShardName(destination)?.name === name;
  const toExchange = ({ destination, destination_type }: Binding) =>
    destination_type === 'exchange' && destination === name;
  return {
    exchange: exchanges.find((exchange) => exchange.name === name),
    shards,
    bindings: all.filter((binding) => binding.source === name && toShard(binding)),
    otherBindings: all.filter((binding) =>
      binding.source === name ? !toShard(binding) : binding.source !== '' && (toShard(binding) || toExchange(binding)),
    ),
  };
}

/**
 * Describes the objects that send dead letters or unroutable messages to the sharded queue. No binding shows these
 * routes. A policy counts even if it matches nothing now. An empty shard has no messages to send.
 */
export async function readReferences(api: ManagementApi, { vhost, name }: Place): Promise<readonly string[]> {
  const [queues, exchanges, policies] = await Promise.all([
    listEveryQueue(api, vhost, currentColumns),
    collectItems(exchangeItems(api, vhost, ['name', 'arguments'])),
    listPolicies(api, vhost),
  ]);
  const isShard = (queue: unknown) => parseShardName(String(queue))?.name === name;
  const describe = (owner: string, settings: Queue['arguments'] = {}, prefix = '') => {
    const [exchange, key] = ['exchange', 'routing-key'].map((part) => settings[`${prefix}dead-letter-${part}`]);
    if (exchange === name) return [`${owner} has ${name} as its dead-letter exchange`];
    if (!exchange && isShard(key)) return [`${owner} sends dead letters to ${key}`];
    return settings['alternate-exchange'] === name ? [`${owner} has ${name} as its alternate exchange`] : [];
  };
  return [
    ...queues
      .filter((queue) => !(isShard(queue.name) && isEmpty(queue)))
      .flatMap((queue) => describe(`queue ${queue.name}`, queue.arguments, 'x-')),
    ...exchanges
      .filter((exchange) => exchange.name !== name)
      .flatMap((exchange) => describe(`exchange ${exchange.name}`, exchange.arguments)),
    ...policies.flatMap((policy) => describe(`policy ${policy.name}`, policy.definition)),
  ];
}

/** These columns bypass the statistics. */
const currentColumns = ['type', 'durable', 'auto_delete', 'arguments', 'messages', 'state'];

/** Returns the shards in the order of their numbers, with their current counts or with the given statistics. */
export async function readShards(
  api: ManagementApi,
  { vhost, name }: Place,
  statistics?: readonly string[],
): Promise<readonly NamedQueue[]> {
  const numberOf = (queue: Queue) => parseShardName(queue.name)?.number ?? 0;
  const isShard = (queue: Queue): queue is NamedQueue => parseShardName(queue.name)?.name === name;
  const queues = await (statistics
    ? listQueues(api, vhost, statistics)
    : listEveryQueue(api, vhost, currentColumns, isShard));
  return queues.filter(isShard).toSorted((one, other) => numberOf(one) - numberOf(other));
}

/** Returns the names of the nodes that can take a shard, sorted. */
export async function nodesInService(api: ManagementApi): Promise<readonly string[]> {
  const nodes = await listNodes(api, ['name', 'running', 'being_drained']);
  return nodes
    .flatMap(({ name, running, being_drained }) => (running && !being_drained && name ? [name] : []))
    .toSorted();
}

export function layoutOf({ sharded }: ShardingPlan): ShardLayout {
  if (sharded === undefined) throw new Defect('the plan describes no sharded queue');
  return sharded;
}

export async function createShards({ cluster: { api }, plan, signal }: Engine, progress?: Progress): Promise<void> {
  const layout = layoutOf(plan);
  const [existing, nodes] = await Promise.all([readShards(api, layout), nodesInService(api)]);
  for (const [done, { name, node, definition }] of layout.shards.entries()) {
    progress?.(done, layout.shards.length);
    signal.throwIfAborted();
    if (existing.some((shard) => shard.name === name)) continue;
    // The server passes the declaration on to `node`. If that node has failed, the answering node takes the shard.
    const body = { ...(parseJson(definition, true) as QueueDefinition), ...(nodes.includes(node) && { node }) };
    await declareQueue(api, layout.vhost, name, body);
  }
}

export async function createExchange({ cluster, plan }: Engine): Promise<void> {
  const { vhost, name, exchange } = layoutOf(plan);
  if (exchange !== undefined)
    await declareExchange(cluster.api, vhost, name, parseJson(exchange, true) as ExchangeDefinition);
}

/** Binds in order and never twice, because both affect which keys a shard gets. */
export async function createBindings({ cluster: { api }, plan }: Engine, progress?: Progress): Promise<void> {
  const layout = layoutOf(plan);
  const { bindings } = await readTopology(api, layout);
  for (const [done, { shard, weight }] of layout.bindings.entries()) {
    progress?.(done, layout.bindings.length);
    if (bindings.some(({ destination, routing_key }) => destination === shard && routing_key === weight)) continue;
    const ends = { vhost: layout.vhost, source: layout.name, destination: shard, destination_type: 'queue' } as const;
    await bind(api, ends, { routing_key: weight, arguments: {} });
  }
}

/** Returns the shards of the plan that exist. */
export async function plannedShards({
  cluster,
  plan,
}: Pick<Engine, 'cluster' | 'plan'>): Promise<readonly NamedQueue[]> {
  const layout = layoutOf(plan);
  return (await readShards(cluster.api, layout)).filter(({ name }) =>
    layout.shards.some((shard) => shard.name === name),
  );
}

/** A queue that is down reports no messages, although it may hold some. */
export const isEmpty = (shard: Queue): boolean => judgeCount(shard).is === 'empty';

export const contentOf = ({ name, messages, state }: Queue): string =>
  messages === undefined || !isServing(state)
    ? `${name} reports no message count (state: ${state ?? 'unknown'})`
    : `${name} holds ${counted(messages, 'message')}`;

/** Waits until the shards of the plan hold no ready or unacknowledged message. `timeout` is in seconds. Throws TimedOut. */
export async function awaitEmptyShards(engine: Engine, state: ClusterState, timeout: number): Promise<void> {
  const { clock, signal, stopwatch } = engine;
  const { vhost } = layoutOf(engine.plan);
  let emptySince: number | undefined;
  let filled: readonly NamedQueue[] = [];
  const ask = async () => {
    const since = emptySince ?? clock.now();
    emptySince = undefined;
    const shards = (await plannedShards(engine)).filter(
      (shard) => !wasNamed(engine.plan.accepted, discardFinding(shard)),
    );
    filled = shards.filter((shard) => !isEmpty(shard));
    if (filled.length > 0) {
      const reason = joinNames(filled.map(contentOf));
      const left = totalMessages(shards);
      return left === undefined ? reason : { reason, left };
    }
    emptySince = since;
    const hasHeld = clock.now() - since >= quorumCountLagMs;
    const count = () => countShards(engine, shards, hasHeld);
    return allEmpty(await proveEmpty(engine.cluster.api, { vhost, count }));
  };
  const report = (reason: string) => engine.emit({ event: 'waiting', state, reason });
  await stopwatch
    .waiting(() => waitUntil(ask, { clock, signal, timeout, report }))
    .catch((cause: unknown) => {
      if (!(cause instanceof TimedOut) || filled.length === 0 || state !== 'await-empty-shards') throw cause;
      throw new TimedOut(cause.message, { accept: discarding(filled), cause });
    });
}

/** A machine may ban an address after repeated failures to log in. */
const withoutTool = new WeakSet<Engine['cluster']>();

/** Asks the shards themselves where that is possible. `hasHeld`: the statistics have said 0 for as long as they can lag. */
async function countShards(
  { cluster, plan }: Engine,
  shards: readonly NamedQueue[],
  hasHeld: boolean,
): Promise<readonly QueueCount[]> {
  const names = new Set<unknown>(shards.map(({ name }) => name));
  const counts = await countMessages(cluster.api, {
    vhost: layoutOf(plan).vhost,
    only: ({ name }) => names.has(name),
    expected: names.size,
    node: withoutTool.has(cluster) ? undefined : () => cluster.answering(),
    acceptsLag: true,
  });
  if (counts.some(({ isLagging }) => isLagging)) withoutTool.add(cluster);
  return counts.map((count) => ({ ...count, isLagging: count.isLagging && !hasHeld }));
}

const discardFinding = ({ name }: NamedQueue): string => `the messages in ${joinNames([name])} are discarded`;

export const discarding = (shards: readonly NamedQueue[]) => ({
  override: 'message-loss',
  findings: shards.map(discardFinding),
});

/** Deletes the shards of the plan. Throws a CliError at the first that holds a message, unless `mayDiscard` allows that. */
export async function deleteShards(
  engine: Engine,
  mayDiscard: (shard: NamedQueue) => boolean,
  progress?: Progress,
): Promise<void> {
  const { api } = engine.cluster;
  const { vhost } = layoutOf(engine.plan);
  const shards = await plannedShards(engine);
  for (const [done, shard] of shards.entries()) {
    progress?.(done, shards.length);
    engine.signal.throwIfAborted();
    const withMessages = mayDiscard(shard);
    // Consumers are still connected, and `if-empty` would not see their unacknowledged messages.
    if (!withMessages && !(await isStillEmpty(api, vhost, () => countShards(engine, [shard], true))))
      throw new CheckFailed(`${shard.name} is no longer known to be empty, and was not deleted`);
    const ifEmpty = !withMessages && shard.type === 'classic';
    if (await isFound(deleteQueue(api, vhost, shard.name, { ifEmpty }))) continue;
    // The server also answers "not found" for a queue that is down.
    if ((await plannedShards(engine)).some(({ name }) => name === shard.name))
      throw new CheckFailed(`${shard.name} does not answer, and was not deleted`, {
        hint: 'Repeat the command when that queue is running.',
      });
  }
}

/** After the count, a quorum queue is asked once more with a fetch, unless it refuses that. */
export const isStillEmpty = async (
  api: ManagementApi,
  vhost: string,
  count: EmptinessRequest['count'],
): Promise<boolean> => allEmpty(await proveEmpty(api, { vhost, count, fetch: true })) === true;

export const shardingProgress: ClusterProcedure<ShardingPlan>['progress'] = async ({ api }, { sharded }) => {
  if (sharded === undefined) return { details: [] };
  const { exchange, shards, bindings } = await readTopology(api, sharded);
  const isBound = ({ name }: Queue) => bindings.some(({ destination }) => destination === name);
  const absent = sharded.shards.filter(({ name }) => !shards.some((shard) => shard.name === name));
  return {
    details: [
      `exchange ${sharded.name} ${exchange === undefined ? 'does not exist' : 'exists'} in vhost "${sharded.vhost}"`,
      ...shards.map((shard) => `${contentOf(shard)} and is ${isBound(shard) ? 'bound' : 'not bound'}`),
      ...absent.map(({ name }) => `${name} does not exist`),
    ],
  };
};

import { given } from '../../api/given.ts';
import { printJson } from '../../api/json.ts';
import type { Queue } from '../../api/queues.ts';
import { isFound } from '../../api/refusals.ts';
import { type Binding, deleteExchange, exchangeBody, queueBody } from '../../api/topology.ts';
import { type RunFinding, toVerdicts } from '../../checks/preflight/verdict.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { CheckFailed, Defect, TimedOut } from '../../errors.ts';
import { visible } from '../../format/visible.ts';
import { countMessages } from '../../queues/message-counts.ts';
import { replicasLeftBehind } from '../../queues/missing-replicas.ts';
import { hashExchangeType } from '../../queues/shards.ts';
import type { ShardingOptions } from '../../run-options/queues.ts';
import { isAccepted } from '../../runs/engine/consent.ts';
import type { Engine } from '../../runs/engine/engine.ts';
import type { ClusterProcedure } from '../../runs/engine/procedure.ts';
import { noteAbsent } from '../../runs/steps/one-side.ts';
import { commandToType } from '../../text/advice.ts';
import { clearNames } from './clear-names.ts';
import type { ShardingPlan, ShardLayout } from './options.ts';
import { type Progress, withShardProgress } from './progress.ts';
import { runShardState } from './shard-state.ts';
import {
  awaitEmptyShards,
  contentOf,
  createBindings,
  createExchange,
  createShards,
  deleteShards,
  discarding,
  isEmpty,
  layoutOf,
  readReferences,
  readShards,
  readTopology,
  shardingProgress,
  type Topology,
} from './topology.ts';

/** The exchange goes first, so that publishers get an error. An exchange without shards would confirm and drop messages. */
const steps = [
  ['delete-exchange', removeExchange],
  ['await-empty-shards', awaitConsumers],
  ['delete-shards', removeShards],
] as const;

/** Deletes a sharded queue once its consumers have emptied it. */
export const deleteShardedQueue: ClusterProcedure<ShardingPlan> = {
  async plan(target, { members }, options) {
    const { api, name: cluster } = target;
    const wanted = options.sharding;
    if (wanted === undefined) throw new Defect('the options name no sharded queue');
    const unchanged = { cluster, options, members: members.map(({ name }) => name), nodes: [] };
    const found = await readTopology(api, wanted);
    if (found.shards.length === 0 || (found.exchange?.type ?? hashExchangeType) !== hashExchangeType) {
      const problem = `vhost "${wanted.vhost}" has no sharded queue ${wanted.name}`;
      const advice = 'Check the name and -p, or add --if-exists.';
      return {
        plan: unchanged,
        verdicts: wanted.conditional ? [] : [{ check: 'existing', level: 'blocker', problem, advice }],
      };
    }
    const statistics = new Map(
      (await readShards(api, wanted, ['node', 'consumers'])).map((queue) => [queue.name, queue]),
    );
    const listed = found.shards.map((shard) => ({ ...statistics.get(shard.name), ...shard }));
    const mayLose = options.overrides.includes('message-loss');
    // Otherwise the run itself proves that the shards are empty.
    const decidesNow = mayLose || listed.some((shard) => !isEmpty(shard));
    const shards = decidesNow ? await withFreshCounts(target, wanted.vhost, listed, mayLose) : listed;
    const details = [
      `In vhost "${wanted.vhost}":`,
      ...(found.exchange === undefined ? [] : [`  - exchange ${wanted.name}`]),
      ...shards.map((shard) => `  - queue ${contentOf(shard)}`),
    ];
    const bindings = found.otherBindings.map(
      (binding): RunFinding => ({ level: 'blocker', problem: bindingProblem(binding), advice: unbindHint(binding) }),
    );
    const replicas = (await replicasLeftBehind(api, wanted.vhost, shards)).map(
      ({ object, effect, avoid = '' }): RunFinding => {
        const problem = visible(`${object}: ${effect}`);
        return mayLose
          ? { level: 'warning', problem }
          : { level: 'blocker', override: 'message-loss', problem, advice: avoid };
      },
    );
    const references = checkReferences(await readReferences(api, wanted), mayLose);
    return {
      plan: {
        ...unchanged,
        details,
        sharded: recordLayout(wanted, { ...found, shards }),
        toDo: steps.map(([state]) => state),
        ...(await noteAbsent(api)),
      },
      verdicts: [
        ...toVerdicts(
          'messages',
          shards.flatMap((shard) => checkContent(shard, mayLose)),
          'every shard is empty',
        ),
        ...toVerdicts('replicas', replicas, ''),
        ...toVerdicts('bindings', bindings, 'no other object is bound to it'),
        ...toVerdicts('references', references, 'no object uses it as a dead-letter or alternate exchange'),
      ],
    };
  },
  async run(engine) {
    for (const [state, perform] of steps)
      await runShardState(engine, state, (timeout) =>
        state === 'await-empty-shards' ? perform(engine, timeout) : withShardProgress(engine, state, timeout, perform),
      );
    return undefined;
  },
  progress: shardingProgress,
  planAbort: async (engine) => ({
    lines: [`The deleted parts of ${layoutOf(engine.plan).name} will be declared again. Deleted shards return empty.`],
    async go() {
      for (const create of [clearNames, createShards, createExchange, createBindings]) await create(engine);
      return { message: `every part of ${layoutOf(engine.plan).name} exists again` };
    },
  }),
};

/** Asks the shards themselves. If that fails and no later count follows (`isFinal`), a published 0 becomes unknown. */
async function withFreshCounts(
  cluster: Cluster,
  vhost: string,
  shards: Topology['shards'],
  isFinal: boolean,
): Promise<Topology['shards']> {
  const only = ({ name }: Queue) => shards.some((shard) => shard.name === name);
  const counted = await countMessages(cluster.api, {
    vhost,
    only,
    node: await cluster.answering(),
    withConsumers: true,
  });
  return shards.map(({ messages: published, ...shard }) => {
    const fresh = counted.find(({ name }) => name === shard.name);
    const messages = fresh?.messages ?? (isFinal && published === 0 ? undefined : published);
    return {
      ...shard,
      ...(messages !== undefined && { messages }),
      ...(fresh?.consumers !== undefined && { consumers: fresh.consumers }),
    };
  });
}

function recordLayout({ vhost, name }: ShardingOptions, { exchange, shards, bindings }: Topology): ShardLayout {
  return {
    vhost,
    name,
    ...(exchange && { exchange: printJson(exchangeBody(exchange)) }),
    shards: shards.map((shard) => ({
      name: shard.name,
      node: shard.node ?? '',
      definition: printJson(queueBody(shard)),
    })),
    bindings: shards.flatMap(({ name: shard }) =>
      bindings
        .filter(({ destination }) => destination === shard)
        .map((binding) => ({ shard, weight: given('binding', binding).routing_key })),
    ),
  };
}

function checkContent(shard: Queue, mayLose: boolean): readonly RunFinding[] {
  const warning = (problem: string) => [{ level: 'warning', problem } as const];
  if (isEmpty(shard)) return shard.consumers ? warning(`the consumers of ${shard.name} will be cancelled`) : [];
  if (mayLose) return warning(`${contentOf(shard)}; its messages will be lost`);
  if (shard.consumers) return warning(`${contentOf(shard)}; the run waits for its consumers`);
  const consumers = shard.consumers === 0 ? ' and has no consumer' : ', and its number of consumers is unknown';
  return [{ level: 'blocker', override: 'message-loss', problem: `${contentOf(shard)}${consumers}` }];
}

function checkReferences(references: readonly string[], mayLose: boolean): readonly RunFinding[] {
  if (references.length === 0) return [];
  const problem = referenceProblem(references);
  if (mayLose) return [{ level: 'warning', problem }];
  return [{ level: 'blocker', override: 'message-loss', problem, advice: 'Change or delete these objects first.' }];
}

function referenceProblem(references: readonly string[]): string {
  const more = references.length > 5 ? [`${references.length - 5} more`] : [];
  return `RabbitMQ would drop messages after the deletion: ${[...references.slice(0, 5), ...more].join('; ')}`;
}

const bindingProblem = ({ source, destination }: Binding): string =>
  `exchange ${source} routes messages to ${destination}, and the deletion would cut this route`;

function unbindHint(binding: Binding): string {
  const { vhost, source, destination, routing_key: key } = binding;
  const table = Object.keys(binding.arguments ?? {}).length > 0 ? printJson(binding.arguments) : undefined;
  const command =
    binding.destination_type === 'queue'
      ? commandToType('delete_binding', [], { vhost, source, destination, 'routing-key': key, arguments: table })
      : commandToType('delete_binding', [], {
          vhost,
          source,
          destination,
          'destination-type': 'exchange',
          'routing-key': key,
          arguments: table,
        });
  return `Delete the binding first: ${command}`;
}

const mayLoseMessages = ({ plan }: Engine): boolean => plan.options.overrides.includes('message-loss');

/** Repeats the preflight's check of the routes, because clients can add some while a run waits or is paused. */
async function readCheckedTopology(engine: Engine): Promise<Topology> {
  const { cluster, plan } = engine;
  const layout = layoutOf(plan);
  const found = await readTopology(cluster.api, layout);
  const unplanned = found.bindings.filter(({ destination }) => !layout.shards.some(({ name }) => name === destination));
  const [binding] = [...found.otherBindings, ...unplanned];
  if (binding !== undefined) throw new CheckFailed(bindingProblem(binding), { hint: unbindHint(binding) });
  const references = mayLoseMessages(engine) ? [] : await readReferences(cluster.api, layout);
  const accept = {
    override: 'message-loss',
    findings: references.map((one) => `the messages of ${one} are lost`),
    lead: 'To accept the loss of the messages that these objects send',
  };
  if (references.length > 0 && !isAccepted(engine, accept))
    throw new CheckFailed(referenceProblem(references), {
      hint: 'Change or delete these objects, then resume.',
      accept,
    });
  return found;
}

async function removeExchange(engine: Engine): Promise<void> {
  const { vhost, name } = layoutOf(engine.plan);
  const { exchange } = await readCheckedTopology(engine);
  if (exchange?.type === hashExchangeType) await isFound(deleteExchange(engine.cluster.api, vhost, name));
}

async function awaitConsumers(engine: Engine, timeout: number): Promise<void> {
  if (mayLoseMessages(engine)) return;
  await awaitEmptyShards(engine, 'await-empty-shards', timeout).catch((cause: unknown) => {
    if (!(cause instanceof TimedOut)) throw cause;
    throw new TimedOut(cause.message, {
      hint: 'Consume the messages, then resume.',
      accept: cause.accept && { ...cause.accept, lead: 'To discard them' },
      cause,
    });
  });
}

async function removeShards(engine: Engine, progress: Progress): Promise<void> {
  const { exchange } = await readCheckedTopology(engine);
  if (exchange?.type === hashExchangeType)
    throw new CheckFailed(`a client has declared exchange ${exchange.name} again`, {
      hint: 'Stop that client, then resume.',
    });
  await deleteShards(engine, (shard) => isAccepted(engine, discarding([shard])), progress);
}

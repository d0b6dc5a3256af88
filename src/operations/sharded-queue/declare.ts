import { parseJson, printJson } from '../../api/json.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { listNodes } from '../../api/nodes.ts';
import { getOverview } from '../../api/overview.ts';
import type { Queue } from '../../api/queues.ts';
import { isFound } from '../../api/refusals.ts';
import { asRecord } from '../../api/shapes.ts';
import { deleteExchange, sameArguments } from '../../api/topology.ts';
import { notChecked, type RunFinding, toVerdicts } from '../../checks/preflight/verdict.ts';
import type { QueryableMember } from '../../cluster/stored-runs/member.ts';
import { Defect } from '../../errors.ts';
import { hashExchangeType, parseShardName, shardName } from '../../queues/shards.ts';
import type { ShardingOptions } from '../../run-options/queues.ts';
import { type Engine, runClusterState } from '../../runs/engine/engine.ts';
import type { Abort, ClusterProcedure } from '../../runs/engine/procedure.ts';
import { ifUnreachable } from '../../runs/reach/unreachable.ts';
import { noteAbsent } from '../../runs/steps/one-side.ts';
import { commandToType } from '../../text/advice.ts';
import type { ShardingPlan, ShardLayout } from './options.ts';
import { withShardProgress } from './progress.ts';
import { runShardState } from './shard-state.ts';
import {
  awaitEmptyShards,
  createBindings,
  createExchange,
  createShards,
  deleteShards,
  isEmpty,
  layoutOf,
  nodesInService,
  plannedShards,
  readShards,
  readTopology,
  shardingProgress,
  type Topology,
} from './topology.ts';

/** The exchange comes after the shards: it drops messages for as long as it has no binding. */
const steps = [
  ['declare-shards', createShards],
  ['declare-exchange', createExchange],
  ['bind-shards', createBindings],
] as const;

/** Creates the missing parts of a sharded queue. */
export const declareShardedQueue: ClusterProcedure<ShardingPlan> = {
  async plan({ api, name: cluster }, runNodes, options) {
    const wanted = options.sharding;
    if (wanted === undefined) throw new Defect('the options name no sharded queue');
    const found = await readTopology(api, wanted);
    const members = runNodes.members.map(({ name }) => name);
    const unchanged = { cluster, options, members, nodes: [] };
    if (wanted.conditional && found.exchange?.type === hashExchangeType && found.bindings.length > 0)
      return { plan: unchanged, verdicts: [] };
    const [nodes, placed, plugin] = await Promise.all([
      nodesInService(api),
      readShards(api, wanted, ['node']),
      checkPlugin(api, runNodes.members),
    ]);
    const sharded = missingParts(wanted, found, nodes, placed);
    const existing = toVerdicts('existing', checkExisting(wanted, found, sharded), 'no existing object conflicts');
    if (sharded.bindings.length === 0) return { plan: unchanged, verdicts: existing };
    const away = members
      .filter((name) => !nodes.includes(name))
      .map((node): RunFinding => ({ level: 'warning', node, problem: 'is down or drained, and gets no shard' }));
    const details = [
      `In vhost "${wanted.vhost}":`,
      ...(sharded.exchange === undefined ? [] : [`  + exchange ${wanted.name} (${hashExchangeType})`]),
      ...sharded.shards.map(
        ({ name, node }) => `  + ${argumentsOf(wanted.queueArguments)['x-queue-type']} queue ${name} on ${node}`,
      ),
      ...sharded.bindings.map(({ shard }) => `  + binding to ${shard}`),
    ];
    return {
      plan: { ...unchanged, sharded, details, toDo: steps.map(([state]) => state), ...(await noteAbsent(api)) },
      verdicts: [
        ...toVerdicts('plugins', plugin, 'every node has the plugin'),
        ...toVerdicts('members', away, 'every node is in service'),
        ...existing,
      ],
    };
  },
  async run(engine) {
    for (const [state, perform] of steps)
      await runShardState(engine, state, (timeout) => withShardProgress(engine, state, timeout, perform));
    await warnOfMisplacedShards(engine);
    return undefined;
  },
  progress: shardingProgress,
  planAbort,
};

const argumentsOf = (json = '{}') => asRecord(parseJson(json, true));

/** Gives each new shard to the node that has the fewest shards of this queue. */
function missingParts(
  wanted: ShardingOptions,
  found: Topology,
  nodes: readonly string[],
  placed: readonly Queue[],
): ShardLayout {
  const { vhost, name, shards: length = 0 } = wanted;
  const names = Array.from({ length }, (_, index) => shardName(name, index + 1));
  const lasting = { durable: true, auto_delete: false };
  const definition = printJson({ ...lasting, arguments: argumentsOf(wanted.queueArguments) });
  const exchange = printJson({
    ...lasting,
    type: hashExchangeType,
    internal: false,
    arguments: argumentsOf(wanted.exchangeArguments),
  });
  const taken = placed.map(({ node }) => node);
  const load = (node: string) => taken.filter((other) => other === node).length;
  const shards = names
    .filter((shard) => !found.shards.some((queue) => queue.name === shard))
    .map((shard) => {
      const [node = ''] = nodes.toSorted((one, other) => load(one) - load(other));
      taken.push(node);
      return { name: shard, node, definition };
    });
  const bindings = names
    .filter((shard) => !found.bindings.some(({ destination }) => destination === shard))
    .map((shard) => ({ shard, weight: '1' }));
  return { vhost, name, shards, bindings, ...(found.exchange === undefined && { exchange }) };
}

async function checkPlugin(api: ManagementApi, members: readonly QueryableMember[]): Promise<readonly RunFinding[]> {
  const plugin = 'rabbitmq_consistent_hash_exchange';
  const advice = `To enable it: ${commandToType('plugins enable', [plugin], { 'all-nodes': true })}`;
  const nodes = await listNodes(api, ['name', 'running', 'enabled_plugins']);
  const found: RunFinding[] = [];
  for (const { name, node } of members) {
    const row = nodes.find((listed) => listed.name === name);
    if (row?.enabled_plugins?.includes(plugin)) continue;
    if (row?.running === false) {
      found.push(notChecked('the node is down', name));
      continue;
    }
    // The list of plugins is a statistic, so it may be old or missing. The node's own exchange types are current.
    const overview = await getOverview(node.api, ['exchange_types']).catch(ifUnreachable(undefined));
    if (overview === undefined && row?.enabled_plugins === undefined)
      found.push(notChecked('the node does not answer over HTTP', name));
    else if (!overview?.exchange_types?.some((type) => type.name === hashExchangeType))
      found.push({ level: 'blocker', node: name, problem: `the plugin ${plugin} is disabled`, advice });
  }
  return found;
}

function checkExisting(
  wanted: ShardingOptions,
  { exchange, shards, bindings }: Topology,
  missing: ShardLayout,
): readonly RunFinding[] {
  const { vhost, name, shards: count = 0 } = wanted;
  const blocker = (problem: string, advice: string): readonly RunFinding[] => [{ level: 'blocker', problem, advice }];
  const sameOrRename = 'Give the options that it was declared with, or choose another name.';
  if (exchange !== undefined && exchange.type !== hashExchangeType)
    return blocker(`exchange ${name} exists with the type ${exchange.type}`, 'Choose another name.');
  if (exchange !== undefined && !sameArguments(exchange.arguments, argumentsOf(wanted.exchangeArguments)))
    return blocker(`exchange ${name} exists with the arguments ${printJson(exchange.arguments)}`, sameOrRename);
  for (const shard of shards) {
    const actual = { 'x-queue-type': shard.type, ...shard.arguments };
    if ((parseShardName(shard.name)?.number ?? 0) > count)
      return blocker(
        `${shard.name} exists, and the number of shards cannot be reduced`,
        `To delete the sharded queue first: ${commandToType('delete-sharded-queue', ['run', name], { vhost })}`,
      );
    if (!shard.durable || shard.auto_delete)
      return blocker(`${shard.name} exists as a temporary queue`, 'Choose another name.');
    if (!sameArguments(actual, argumentsOf(wanted.queueArguments)))
      return blocker(`${shard.name} exists with the arguments ${printJson(actual)}`, sameOrRename);
  }
  if (bindings.length === 0 || missing.bindings.length === 0) return [];
  return [
    { level: 'warning', problem: 'some keys move to the new shards, so their new messages can overtake older ones' },
  ];
}

async function warnOfMisplacedShards({ cluster, plan, emit }: Engine): Promise<void> {
  const layout = layoutOf(plan);
  for (const { name, node } of await readShards(cluster.api, layout, ['node'])) {
    const planned = layout.shards.find((shard) => shard.name === name)?.node;
    if (planned !== undefined && node !== undefined && node !== planned)
      emit({
        event: 'warning',
        message: `${name} is on ${node} instead of ${planned}: a leader locator overrides the plan, or that node was unavailable`,
      });
  }
}

/** Deletes the run's objects, unless clients may already use them. */
async function planAbort(engine: Engine): Promise<Abort> {
  const { api } = engine.cluster;
  const layout = layoutOf(engine.plan);
  const { vhost, name } = layout;
  const isUnused = async () => {
    const [{ bindings, otherBindings }, shards] = await Promise.all([readTopology(api, layout), plannedShards(engine)]);
    const involvesRun = (destination?: string) =>
      layout.exchange !== undefined || layout.bindings.some(({ shard }) => shard === destination);
    return (
      shards.every(isEmpty) && ![...bindings, ...otherBindings].some(({ destination }) => involvesRun(destination))
    );
  };
  const kept = {
    message: `the shards of ${name} may hold messages, so nothing was deleted`,
    hint: `To complete the sharded queue, declare it again. To delete all of it: ${commandToType('delete-sharded-queue', ['run', name], { vhost })}`,
  };
  if (!(await isUnused()))
    return { lines: [`The new shards of ${name} may hold messages, and are kept.`], go: async () => kept };
  return {
    lines: [`The parts of ${name} that this run created are unused, and will be deleted.`],
    async go() {
      // The question may have been open for a long time.
      if (!(await isUnused())) return kept;
      if (layout.exchange !== undefined) await isFound(deleteExchange(api, vhost, name));
      await runClusterState(engine, 'delete-shards', async (timeout) => {
        await awaitEmptyShards(engine, 'delete-shards', timeout);
        await deleteShards(engine, () => false);
      });
      return { message: 'everything that it created was deleted' };
    },
  };
}

import { narrowedTo } from '../api/name-filter.ts';
import { listNodes } from '../api/nodes.ts';
import type { Queue } from '../api/queues.ts';
import { collectItems, mapBatches } from '../async/items.ts';
import { type Banner, ListCommand, type Needs } from '../cli/base-command.ts';
import { withFailureHint } from '../cli/fallback/node-tool.ts';
import { columnsOf, flag, vhost } from '../cli/flags/input.ts';
import type { ListOptions } from '../cli/flags/list.ts';
import { allVhosts } from '../cli/flags/scripts.ts';
import { groupShards } from '../cli/flags/topology.ts';
import { invokedTool } from '../cli/process/program.ts';
import type { Cluster, Node } from '../cluster/cluster.ts';
import type { Result } from '../format/result.ts';
import {
  hasExactArguments,
  httpFields,
  ownQueueColumns,
  queueColumns,
  queuesWithTotals,
  requireStatistics,
} from '../lists/columns/queues.ts';
import { requireRates } from '../lists/columns/rates.ts';
import { handleMissingColumns, pickColumns, refuseColumns } from '../lists/rows-over-http.ts';
import { confirmingZeros } from '../lists/unseen-consumers.ts';
import { quorumQueueHintFor } from '../queues/mirroring.ts';
import { groupQueues, withShardsGrouped } from '../queues/shards.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class ListQueues extends ListCommand<typeof ListQueues> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Lists queues and their properties';
  static override description =
    'Only classic queues report an idle time. RabbitMQ resets it whenever anything asks the queue, as a list of message counts does unless it has an idle column. A queue may therefore have been unused for longer.';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override wideColumns =
    'name type state durable messages messages_ready messages_unacknowledged consumers memory policy arguments';
  static override ownColumns = Object.keys(ownQueueColumns);
  static override readonly formatter = 'table';
  static override timeout = 60;
  static override args = { columns: columnsOf(Object.keys(queueColumns), ['name', 'messages']) };
  static override flags = {
    vhost,
    online: flag('only queues whose leader runs on a node that is up'),
    offline: flag('only queues whose leader runs on a node that is down'),
    local: flag('only queues whose leader runs on the target node'),
    ...groupShards,
    ...allVhosts('queues'),
  };
  static override examples = [
    'rabbitctl list_queues -p shop name messages consumers',
    "rabbitctl list_queues name idle_since --filter 'idle_seconds>7d' --filter consumers=0",
    "rabbitctl list_queues name messages -o json | jq -r '.[].name'",
  ];

  override validate(): void {
    pickColumns(queueColumns, this.args.columns);
  }

  override banner(): Banner {
    return [
      `Timeout: ${(this.settings.timeout.value ?? 60).toFixed(1)} seconds ...`,
      `Listing queues for vhost ${this.flags.vhost} ...`,
    ];
  }

  override fallback(): Result {
    const { args, version, note } = this.context;
    return args.columns.some((name) => /(slave|mirror)_pids$/.test(name))
      ? withFailureHint(this.nodeTool(), note, () => quorumQueueHintFor(version))
      : this.nodeTool();
  }

  async checkToolAnswer(node: Node): Promise<void> {
    const { local, online, offline, vhost, 'all-vhosts': isAll } = this.flags;
    if (local || (online && !offline)) return;
    const { reportQueuesThatToolOmits } = await import('../lists/queues-that-tool-omits.ts');
    await reportQueuesThatToolOmits(this.context, node, isAll ? undefined : vhost);
  }

  async run(): Promise<Result> {
    const { cluster, settings, args, flags, outputFormat, note, reportGap } = this.context;
    const names = [...new Set(args.columns)];
    const columns = pickColumns(queueColumns, names);
    // HTTP drops the AMQP types of arguments, which every format except table and CSV prints.
    const needsTypes = outputFormat !== 'text' || !['table', 'csv'].includes(flags.formatter ?? 'table');
    const isMissingOverHttp = (name: string) =>
      queueColumns[name]?.fields === undefined || (name === 'arguments' && needsTypes && flags.output === undefined);
    handleMissingColumns(names.filter(isMissingOverHttp), { settings, note });
    await requireRates(cluster.api, names);
    const asTool = invokedTool() !== undefined;
    const { filter = [] } = flags as ListOptions;
    const isDecisive = asTool || filter.some(({ column }) => column === 'consumers');
    // A question to the queues would reset their idle time.
    const confirms = isDecisive && names.includes('consumers') && !names.some((name) => name.startsWith('idle_'));
    const fields = httpFields(confirms ? [...names, 'state'] : names, flags.online || flags.offline || flags.local);
    const listing = { vhost: flags.vhost, fields, asTool, timeout: 1000 * (settings.timeout.value ?? 60), reportGap };
    // The name of a group of shards is no queue's.
    const byName = filter.flatMap(
      ({ column, wanted }) => (column === 'name' && !flags['group-shards'] && wanted) || [],
    );
    const api = narrowedTo(cluster.api, 'queues', byName);
    const [listed, matchesLeader, release] = await Promise.all([
      requireStatistics(api, fields, queuesWithTotals(api, listing)),
      leaderFilter(cluster, flags),
      columns.some((column) => column.versioned === true) ? this.version() : undefined,
    ]);
    const rabbitmq = release?.rabbitmq ?? '';
    refuseColumns(
      names.filter(
        (name) => queueColumns[name]?.since !== undefined && !hasFeature(rabbitmq, queueColumns[name].since),
      ),
    );
    const queues = confirms ? confirmingZeros(this.context, listed) : listed;
    const row = (queue: Queue) => columns.map((column) => column.term(queue, rabbitmq));
    if (flags['group-shards']) {
      const selected = mapBatches(queues, (batch) => batch.filter(matchesLeader));
      const grouped = await withShardsGrouped(cluster.api, flags.vhost, selected, groupQueues);
      return { kind: 'rows', columns: names, rows: grouped.map(row), streamed: true };
    }
    const rows = (batch: readonly Queue[]) => batch.filter(matchesLeader).map(row);
    if (!names.includes('arguments') || flags.output !== undefined)
      return { kind: 'rows', columns: names, rows: mapBatches(queues, rows), streamed: true };
    const all = await collectItems(queues);
    if (!all.every((queue) => hasExactArguments(queue, rabbitmq)))
      handleMissingColumns(['arguments'], { settings, note });
    return { kind: 'rows', columns: names, rows: rows(all), streamed: true };
  }
}

/** --local wins; --online and --offline together are as if neither was given (rabbitmq_cli `list_queues_command.ex`). */
async function leaderFilter(
  cluster: Cluster,
  { local, online, offline }: { readonly local: boolean; readonly online: boolean; readonly offline: boolean },
): Promise<(queue: Queue) => boolean> {
  if (local) {
    const { name } = await cluster.target();
    return (queue) => queue.node === name;
  }
  if (online === offline) return () => true;
  const nodes = await listNodes(cluster.api, ['name', 'running']);
  const running = new Set(nodes.filter((node) => node.running === true).map((node) => node.name));
  return (queue) => running.has(queue.node) === online;
}

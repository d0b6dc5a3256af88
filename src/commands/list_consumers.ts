import { type Consumer, queueConsumerItems } from '../api/connections.ts';
import { listQueueRecords } from '../api/queues.ts';
import { emptyIfNotFound, prefetchOrEmpty } from '../api/refusals.ts';
import { collectItems, type Items, prefetchFirstBatch } from '../async/items.ts';
import { type Banner, ListCommand, type Needs } from '../cli/base-command.ts';
import { columnsOf, vhost } from '../cli/flags/input.ts';
import { allVhosts } from '../cli/flags/scripts.ts';
import { groupShards } from '../cli/flags/topology.ts';
import { invokedTool } from '../cli/process/program.ts';
import type { Node } from '../cluster/cluster.ts';
import { ownItems } from '../cluster/visibility.ts';
import { NotOverHttp } from '../errors.ts';
import type { Result } from '../format/result.ts';
import { withClientProperties } from '../lists/client-names.ts';
import { consumerColumns, defaultConsumerColumns, ownConsumerColumns } from '../lists/columns/clients.ts';
import { pickColumns, rejectGroupingFormatter, rowsOverHttp } from '../lists/rows-over-http.ts';
import { checkingReports } from '../lists/unreported-clients.ts';
import { currentConsumers } from '../lists/unseen-consumers.ts';
import { groupConsumers, withShardsGrouped } from '../queues/shards.ts';

const allColumns = { ...consumerColumns, ...ownConsumerColumns };

export default class ListConsumers extends ListCommand<typeof ListConsumers> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Lists the consumers of a virtual host';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'monitoring' };
  static override httpColumns = 'queue_name consumer_tag ack_required prefetch_count active user conn_name';
  static override ownColumns = Object.keys(ownConsumerColumns);
  static override readonly formatter = 'table';
  static override args = { columns: columnsOf(Object.keys(allColumns), defaultConsumerColumns) };
  static override flags = { vhost, ...groupShards, ...allVhosts('consumers') };
  static override examples = [
    'rabbitctl list_consumers -p shop queue_name consumer_tag active',
    'rabbitctl list_consumers -p shop queue_name prefetch_count user peer_host connection_name',
  ];

  override validate(): void {
    pickColumns(allColumns, this.args.columns);
  }

  override banner(): Banner {
    return `Listing consumers in vhost ${this.flags.vhost} ...`;
  }

  async run(): Promise<Result> {
    const { cluster, settings, args, flags } = this.context;
    rejectGroupingFormatter('consumers', flags.formatter, settings);
    const names = inFixedOrder(allColumns, args.columns);
    return rowsOverHttp(this.context, allColumns, names, async (fields) => {
      const { api } = cluster;
      const own = ownItems(
        this.context,
        'consumers',
        prefetchOrEmpty(api, queueConsumerItems(api, flags.vhost, [...fields, 'queue.name'])),
      );
      const listed = await checkingReports(this.context, 'consumers', flags.vhost, own);
      const whole = invokedTool() === undefined ? listed : await prefetchFirstBatch(this.#unlessNewOnes(listed));
      const consumers = names.includes('connection_name')
        ? await withClientProperties(api, whole, (one) => one.channel_details?.connection_name)
        : whole;
      return flags['group-shards'] ? withShardsGrouped(api, flags.vhost, consumers, groupConsumers) : consumers;
    });
  }

  override async askDirectly(node: Node): Promise<Result | undefined> {
    const { allConsumersOnNode, consumersOnNode } = await import('../lists/clients-on-node.ts');
    const { context, args, flags } = this;
    const columns = inFixedOrder(consumerColumns, args.columns);
    return flags['all-vhosts']
      ? allConsumersOnNode(context, node, columns)
      : consumersOnNode(context, node, columns, flags.vhost);
  }

  /** Throws NotOverHttp if a queue without a row has a consumer, which only the node tool can list yet. */
  async *#unlessNewOnes(listed: Items<Consumer>): Items<Consumer> {
    const { api } = this.cluster;
    const [consumers, queues] = await Promise.all([
      collectItems(listed),
      emptyIfNotFound(api, listQueueRecords(api, this.flags.vhost, ['type', 'state'])),
    ]);
    const consumed = new Set(consumers.map(({ queue }) => queue?.name));
    // The node tool lists no consumers of streams.
    const idle = queues.filter(({ name, type, state }) => !consumed.has(name) && type !== 'stream' && state !== 'down');
    if ((await currentConsumers(this.context, idle))?.some(Boolean))
      throw new NotOverHttp('HTTP does not list a consumer that has just subscribed');
    yield consumers;
  }
}

/** rabbitmqctl ignores the order of the request. */
const inFixedOrder = (known: object, columns: readonly string[]): readonly string[] =>
  Object.keys(known).filter((name) => columns.includes(name));

import { queueConsumerItems } from '../api/connections.js';
import { prefetchOrEmpty } from '../api/refusals.js';
import { type Banner, ListCommand, type Needs } from '../cli/base-command.js';
import { columnsOf, vhost } from '../cli/flags/input.js';
import { allVhosts } from '../cli/flags/scripts.js';
import { groupShards } from '../cli/flags/topology.js';
import { consumerColumns, defaultConsumerColumns } from '../cli/support/columns/clients.js';
import { pickColumns, rejectGroupingFormatter, rowsOverHttp } from '../cli/support/rows-over-http.js';
import { warnIfFiltered } from '../cluster/visibility.js';
import type { Result } from '../format/result.js';
import { groupConsumers, withShardsGrouped } from '../queues/shards.js';

export default class ListConsumers extends ListCommand<typeof ListConsumers> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Lists the consumers of a virtual host';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override readonly formatter = 'table';
  static override args = { columns: columnsOf(Object.keys(consumerColumns), defaultConsumerColumns) };
  static override flags = { vhost, ...groupShards, ...allVhosts('consumers') };
  static override examples = ['rabbitctl list_consumers -p shop queue_name consumer_tag active'];

  override validate(): void {
    pickColumns(consumerColumns, this.args.columns);
  }

  override banner(): Banner {
    return `Listing consumers in vhost ${this.flags.vhost} ...`;
  }

  async run(): Promise<Result> {
    const { cluster, settings, args, flags, note } = this.context;
    rejectGroupingFormatter('consumers', flags.formatter, settings);
    // rabbitmqctl prints the columns in a fixed order, regardless of the order requested.
    const names = Object.keys(consumerColumns).filter((name) => args.columns.includes(name));
    return rowsOverHttp(this.context, consumerColumns, names, async (fields) => {
      const { api } = cluster;
      const consumers = await warnIfFiltered(
        api,
        note,
        prefetchOrEmpty(api, queueConsumerItems(api, flags.vhost, fields)),
      );
      return flags['group-shards'] ? withShardsGrouped(api, flags.vhost, consumers, groupConsumers) : consumers;
    });
  }
}

import { channelItems, inVhost } from '../api/connections.ts';
import { mapBatches, prefetchFirstBatch } from '../async/items.ts';
import { type Banner, ListCommand, type Needs } from '../cli/base-command.ts';
import { columnsOf, narrowingVhost } from '../cli/flags/input.ts';
import type { Node } from '../cluster/cluster.ts';
import { ownItems } from '../cluster/visibility.ts';
import type { Result } from '../format/result.ts';
import { withClientProperties } from '../lists/client-names.ts';
import { channelColumns, defaultChannelColumns, ownChannelColumns } from '../lists/columns/clients.ts';
import { requireRates } from '../lists/columns/rates.ts';
import { pickColumns, rowsOverHttp } from '../lists/rows-over-http.ts';
import { checkingReports } from '../lists/unreported-clients.ts';

export default class ListChannels extends ListCommand<typeof ListChannels> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Lists all channels in the cluster';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'monitoring' };
  static override wideColumns =
    'name user vhost consumer_count prefetch_count messages_unacknowledged messages_unconfirmed confirm';
  static override httpColumns = 'name user vhost consumer_count messages_unacknowledged';
  static override ownColumns = Object.keys(ownChannelColumns);
  static override readonly formatter = 'table';
  static override args = { columns: columnsOf(Object.keys(channelColumns), defaultChannelColumns) };
  static override flags = { vhost: narrowingVhost };
  static override examples = [
    'rabbitctl list_channels name user consumer_count messages_unacknowledged',
    'rabbitctl list_channels name user publish_rate unroutable_rate --sort -publish_rate',
  ];

  override validate(): void {
    pickColumns(channelColumns, this.args.columns);
  }

  override banner(): Banner {
    return `Listing channels${this.flags.vhost === undefined ? '' : ` in vhost ${this.flags.vhost}`} ...`;
  }

  async run(): Promise<Result> {
    await requireRates(this.cluster.api, this.args.columns);
    return rowsOverHttp(this.context, channelColumns, this.args.columns, async (fields) => {
      const all = channelItems(this.cluster.api, [...new Set([...fields, 'vhost'])]);
      const wanted = mapBatches(all, (batch) => batch.filter(inVhost(this.flags.vhost)));
      const own = ownItems(this.context, 'channels', prefetchFirstBatch(wanted));
      const channels = await checkingReports(this.context, 'channels', this.flags.vhost, own);
      if (!this.args.columns.includes('connection_name')) return channels;
      return withClientProperties(this.cluster.api, channels, (one) => one.connection_details?.name);
    });
  }

  override async askDirectly(node: Node): Promise<Result | undefined> {
    const columns = [...new Set(this.args.columns)];
    // The node tool knows whether its version has such a column.
    if (columns.some((column) => channelColumns[column]?.since !== undefined)) return undefined;
    return (await import('../lists/clients-on-node.ts')).channelsOnNode(this.context, node, columns);
  }
}

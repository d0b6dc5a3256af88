import { prefetchOrEmpty } from '../api/refusals.ts';
import { bindingItems } from '../api/topology.ts';
import { type Banner, ListCommand, type Needs } from '../cli/base-command.ts';
import { columnsOf, vhost } from '../cli/flags/input.ts';
import { allVhosts } from '../cli/flags/scripts.ts';
import { groupShards } from '../cli/flags/topology.ts';
import type { Result } from '../format/result.ts';
import { bindingColumns } from '../lists/columns/exchanges-and-bindings.ts';
import { pickColumns, rowsOverHttp } from '../lists/rows-over-http.ts';
import { groupBindings, withShardsGrouped } from '../queues/shards.ts';

export default class ListBindings extends ListCommand<typeof ListBindings> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Lists all bindings of a virtual host';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override readonly formatter = 'table';
  static override args = { columns: columnsOf(Object.keys(bindingColumns), Object.keys(bindingColumns)) };
  static override flags = { vhost, ...groupShards, ...allVhosts('bindings') };
  static override examples = ['rabbitctl list_bindings -p shop source_name destination_name routing_key'];

  override validate(): void {
    pickColumns(bindingColumns, this.args.columns);
  }

  override banner(): Banner {
    return `Listing bindings for vhost ${this.flags.vhost}...`;
  }

  async run(): Promise<Result> {
    const { api } = this.cluster;
    const { vhost, 'group-shards': isGrouped } = this.flags;
    return rowsOverHttp(this.context, bindingColumns, this.args.columns, async (fields) => {
      const bindings = await prefetchOrEmpty(api, bindingItems(api, vhost, isGrouped ? undefined : fields));
      return isGrouped ? withShardsGrouped(api, vhost, bindings, groupBindings) : bindings;
    });
  }
}

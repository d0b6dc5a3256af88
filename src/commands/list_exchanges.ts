import { prefetchOrEmpty } from '../api/refusals.ts';
import { exchangeItems } from '../api/topology.ts';
import { type Banner, ListCommand, type Needs } from '../cli/base-command.ts';
import { columnsOf, vhost } from '../cli/flags/input.ts';
import { allVhosts } from '../cli/flags/scripts.ts';
import type { Result } from '../format/result.ts';
import { exchangeColumns, ownExchangeColumns } from '../lists/columns/exchanges-and-bindings.ts';
import { requireRates } from '../lists/columns/rates.ts';
import { pickColumns, rowsOverHttp } from '../lists/rows-over-http.ts';

export default class ListExchanges extends ListCommand<typeof ListExchanges> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Lists exchanges';
  static override description =
    'The rates count only what AMQP 0-9-1 and STOMP clients publish directly to an exchange. They are 0 for an exchange that gets only dead letters, or messages from other exchanges or protocols.';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override wideColumns = 'name type durable auto_delete internal policy arguments';
  static override ownColumns = Object.keys(ownExchangeColumns);
  static override readonly formatter = 'table';
  static override args = { columns: columnsOf(Object.keys(exchangeColumns), ['name', 'type']) };
  static override flags = { vhost, ...allVhosts('exchanges') };
  static override examples = [
    'rabbitctl list_exchanges -p shop name type durable policy',
    'rabbitctl list_exchanges -p shop name publish_in_rate publish_out_rate --sort -publish_in_rate',
  ];

  override validate(): void {
    pickColumns(exchangeColumns, this.args.columns);
  }

  override banner(): Banner {
    return `Listing exchanges for vhost ${this.flags.vhost} ...`;
  }

  async run(): Promise<Result> {
    await requireRates(this.cluster.api, this.args.columns);
    return rowsOverHttp(this.context, exchangeColumns, this.args.columns, (fields) =>
      prefetchOrEmpty(this.cluster.api, exchangeItems(this.cluster.api, this.flags.vhost, fields)),
    );
  }
}

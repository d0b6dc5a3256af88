import { type Connection, connectionItems } from '../api/connections.js';
import { type Banner, ListCommand, type Needs } from '../cli/base-command.js';
import { columnsOf } from '../cli/flags/input.js';
import { connectionColumns, defaultConnectionColumns } from '../cli/support/columns/clients.js';
import { pickColumns, rowsOverHttp } from '../cli/support/rows-over-http.js';
import { warnIfFiltered } from '../cluster/visibility.js';
import { NotOverHttp } from '../errors.js';
import type { Result } from '../format/result.js';
import { mapBatches, prefetchFirstBatch } from '../items.js';

export default class ListConnections extends ListCommand<typeof ListConnections> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Lists all AMQP connections in the cluster';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override wideColumns = 'user vhost peer_host peer_port state protocol ssl channels recv_oct send_oct';
  static override readonly formatter = 'table';
  static override args = { columns: columnsOf(Object.keys(connectionColumns), defaultConnectionColumns) };
  static override examples = ['rabbitctl list_connections name user vhost state channels'];

  override validate(): void {
    pickColumns(connectionColumns, this.args.columns);
  }

  override banner(): Banner {
    return 'Listing connections ...';
  }

  async run(): Promise<Result> {
    return rowsOverHttp(this.context, connectionColumns, this.args.columns, (fields) => {
      const all = connectionItems(this.cluster.api, [...fields, 'type', 'protocol']);
      return warnIfFiltered(
        this.cluster.api,
        this.context.note,
        prefetchFirstBatch(mapBatches(all, (batch) => batch.filter(isAmqp))),
      );
    });
  }
}

/** HTTP lists connections of all protocols, including those internal to the nodes. */
function isAmqp({ type, protocol }: Connection): boolean {
  if (protocol === undefined) throw new NotOverHttp('HTTP does not report the protocol of the connections');
  return type === 'network' && /^(Web )?AMQP /.test(protocol);
}

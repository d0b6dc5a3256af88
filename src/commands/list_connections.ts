import { type Connection, connectionItems, inVhost } from '../api/connections.ts';
import { mapBatches, prefetchFirstBatch } from '../async/items.ts';
import { type Banner, ListCommand, type Needs } from '../cli/base-command.ts';
import { columnsOf, flag, narrowingVhost, rabbitctlOnly } from '../cli/flags/input.ts';
import { ownItems, ownList } from '../cluster/visibility.ts';
import { NotOverHttp, UsageError } from '../errors.ts';
import type { Result } from '../format/result.ts';
import { clientRows } from '../lists/client-rows.ts';
import { connectionColumns, defaultConnectionColumns, ownConnectionColumns } from '../lists/columns/clients.ts';
import { requireRates } from '../lists/columns/rates.ts';
import { pickColumns, rowsOverHttp } from '../lists/rows-over-http.ts';
import { checkingReports, withTrackedConnections } from '../lists/unreported-clients.ts';

export default class ListConnections extends ListCommand<typeof ListConnections> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Lists all AMQP connections in the cluster';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'monitoring' };
  static override wideColumns = 'user vhost peer_host peer_port state protocol ssl channels recv_oct send_oct';
  static override ownColumns = Object.keys(ownConnectionColumns);
  static override readonly formatter = 'table';
  static override args = { columns: columnsOf(Object.keys(connectionColumns), defaultConnectionColumns) };
  static override flags = {
    vhost: narrowingVhost,
    'group-clients': rabbitctlOnly(
      flag(
        'one row for each user, host and connection name, of any protocol, with counts and rates; implies --api-only',
      ),
    ),
  };
  static override examples = [
    'rabbitctl list_connections name user vhost state channels',
    'rabbitctl list_connections --group-clients --sort -publish_rate --limit 10',
  ];

  override validate(): void {
    pickColumns(connectionColumns, this.args.columns);
    const unchosen = [defaultConnectionColumns.join(' '), ListConnections.wideColumns];
    if (this.flags['group-clients'] && !unchosen.includes(this.args.columns.join(' ')))
      throw new UsageError('--group-clients has its own columns', { hint: 'Omit the columns.' });
  }

  override banner(): Banner {
    return `Listing connections${this.flags.vhost === undefined ? '' : ` in vhost ${this.flags.vhost}`} ...`;
  }

  async run(): Promise<Result> {
    const { cluster, flags, note } = this.context;
    if (this.flags['group-clients']) {
      const clients = await clientRows(cluster.api, note, flags.vhost);
      return { ...clients, rows: await ownList(this.context, 'connections', Promise.resolve(clients.rows)) };
    }
    await requireRates(cluster.api, this.args.columns);
    return rowsOverHttp(this.context, connectionColumns, this.args.columns, (fields) => {
      const columns = [...new Set([...fields, 'name', 'node', 'type', 'protocol', 'vhost'])];
      const all = withTrackedConnections(this.context, connectionItems(cluster.api, columns));
      const wanted = mapBatches(all, (batch) => batch.filter(inVhost(flags.vhost)).filter(isAmqp));
      const own = ownItems(this.context, 'connections', prefetchFirstBatch(wanted));
      return checkingReports(this.context, 'connections', flags.vhost, own);
    });
  }
}

/** HTTP lists connections of all protocols, including those internal to the nodes. */
function isAmqp({ type, protocol, isOnlyTracked }: Connection): boolean {
  if (protocol === undefined && isOnlyTracked) return true;
  if (protocol === undefined) throw new NotOverHttp('HTTP does not report the protocol of the connections');
  return type === 'network' && /^(Web )?AMQP /.test(protocol);
}

import { type Banner, ListCommand, type Needs } from '../cli/base-command.ts';
import { columnsOf, narrowingVhost, verbose } from '../cli/flags/input.ts';
import type { Result } from '../format/result.ts';
import { listPluginConnections } from '../lists/client-connections.ts';
import { stompColumns } from '../lists/columns/clients.ts';
import { pickColumns, rowsOverHttp } from '../lists/rows-over-http.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class ListStompConnections extends ListCommand<typeof ListStompConnections> {
  static override readonly section = 'plugin';
  static override summary = 'Lists STOMP connections';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'monitoring', plugin: 'rabbitmq_stomp' };
  static override readonly formatter = 'table';
  static override args = { columns: columnsOf(Object.keys(stompColumns), ['session_id', 'conn_name']) };
  static override flags = { vhost: narrowingVhost, verbose };
  static override examples = ['rabbitctl list_stomp_connections'];

  override validate(): void {
    pickColumns(stompColumns, this.args.columns);
  }

  override banner(): Banner {
    return 'Listing STOMP connections ...';
  }

  async run(): Promise<Result> {
    const { rabbitmq } = await this.version();
    const available = Object.entries(stompColumns).filter(([, { since }]) => !since || hasFeature(rabbitmq, since));
    const columns = this.flags.verbose ? available.map(([name]) => name) : this.args.columns;
    return rowsOverHttp(this.context, stompColumns, columns, (fields) =>
      listPluginConnections(this.context, { plugin: 'rabbitmq_stomp', protocol: 'STOMP' }, rabbitmq, fields),
    );
  }
}

import { type Banner, ListCommand, type Needs } from '../cli/base-command.ts';
import { columnsOf, narrowingVhost, verbose } from '../cli/flags/input.ts';
import type { Result } from '../format/result.ts';
import { listPluginConnections } from '../lists/client-connections.ts';
import { streamConnectionColumns } from '../lists/columns/streams.ts';
import { pickColumns, rowsOverHttp } from '../lists/rows-over-http.ts';

export default class ListStreamConnections extends ListCommand<typeof ListStreamConnections> {
  static override readonly section = 'plugin';
  static override summary = 'Lists stream protocol connections';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'monitoring', plugin: 'rabbitmq_stream' };
  static override readonly formatter = 'pretty_table';
  static override args = { columns: columnsOf(Object.keys(streamConnectionColumns), ['node', 'conn_name']) };
  static override flags = { vhost: narrowingVhost, verbose };
  static override examples = ['rabbitctl list_stream_connections'];

  override validate(): void {
    pickColumns(streamConnectionColumns, this.args.columns);
  }

  override banner(): Banner {
    return 'Listing stream connections ...';
  }

  async run(): Promise<Result> {
    const { rabbitmq } = await this.version();
    const columns = this.flags.verbose ? Object.keys(streamConnectionColumns) : this.args.columns;
    const fetchRows = (fields: readonly string[]) =>
      listPluginConnections(this.context, { plugin: 'rabbitmq_stream', protocol: 'stream' }, rabbitmq, fields);
    return rowsOverHttp(this.context, streamConnectionColumns, columns, fetchRows, 'pretty_table');
  }
}

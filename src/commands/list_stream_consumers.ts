import { type Banner, ListCommand, type Needs } from '../cli/base-command.ts';
import { columnsOf, verbose, vhost } from '../cli/flags/input.ts';
import { allVhosts } from '../cli/flags/scripts.ts';
import type { Result } from '../format/result.ts';
import { fetchStreamClients } from '../lists/client-connections.ts';
import { streamConsumerColumns } from '../lists/columns/streams.ts';
import { pickColumns, rejectGroupingFormatter, rowsOverHttp } from '../lists/rows-over-http.ts';

const allColumns = Object.keys(streamConsumerColumns);

export default class ListStreamConsumers extends ListCommand<typeof ListStreamConsumers> {
  static override readonly section = 'plugin';
  static override summary = 'Lists stream protocol consumers';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'monitoring', plugin: 'rabbitmq_stream' };
  static override readonly formatter = 'pretty_table';
  static override args = { columns: columnsOf(allColumns, allColumns.slice(2)) };
  static override flags = { vhost, verbose, ...allVhosts('stream consumers') };
  static override examples = ['rabbitctl list_stream_consumers'];

  override validate(): void {
    pickColumns(streamConsumerColumns, this.args.columns);
  }

  override banner(): Banner {
    return 'Listing stream consumers ...';
  }

  async run(): Promise<Result> {
    rejectGroupingFormatter('consumers', this.flags.formatter, this.settings);
    const { rabbitmq } = await this.version();
    const fetchRows = () => fetchStreamClients(this.context, 'consumers', this.flags.vhost, rabbitmq);
    const columns = this.flags.verbose ? allColumns : this.args.columns;
    return rowsOverHttp(this.context, streamConsumerColumns, columns, fetchRows, 'pretty_table');
  }
}

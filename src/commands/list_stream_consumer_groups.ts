import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { columnsOf, verbose, vhost } from '../cli/flags/input.ts';
import { allVhosts } from '../cli/flags/scripts.ts';
import { NotOverHttp } from '../errors.ts';
import type { Result } from '../format/result.ts';
import { onlyOnNodeColumns } from '../lists/columns/http-column.ts';
import { pickColumns } from '../lists/rows-over-http.ts';

const columns = onlyOnNodeColumns('stream', 'reference', 'partition_index', 'consumers');

export default class ListStreamConsumerGroups extends BaseCommand<typeof ListStreamConsumerGroups> {
  static override readonly section = 'plugin';
  static override summary = 'Lists the single active consumer groups of streams';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'node-tool', plugin: 'rabbitmq_stream' };
  static override readonly partialAnswer = 'with-one-url';
  static override paged = true;
  static override repeatable = true;
  static override readonly formatter = 'pretty_table';
  static override args = { columns: columnsOf(Object.keys(columns), Object.keys(columns)) };
  static override flags = { vhost, verbose, ...allVhosts('stream consumer groups') };
  static override examples = ['rabbitctl list_stream_consumer_groups'];

  override validate(): void {
    pickColumns(columns, this.args.columns);
  }

  async run(): Promise<Result> {
    throw new NotOverHttp('HTTP does not list stream consumer groups');
  }
}

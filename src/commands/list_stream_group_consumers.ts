import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { columnsOf, option, verbose, vhost } from '../cli/flags/input.ts';
import { checkConsumer } from '../cli/flags/queues.ts';
import { NotOverHttp } from '../errors.ts';
import type { Result } from '../format/result.ts';
import { onlyOnNodeColumns } from '../lists/columns/http-column.ts';
import { pickColumns } from '../lists/rows-over-http.ts';

const columns = onlyOnNodeColumns('subscription_id', 'connection_name', 'state');

export default class ListStreamGroupConsumers extends BaseCommand<typeof ListStreamGroupConsumers> {
  static override readonly section = 'plugin';
  static override summary = 'Lists the consumers in a single active consumer group';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'node-tool', plugin: 'rabbitmq_stream' };
  static override readonly partialAnswer = 'with-one-url';
  static override paged = true;
  static override repeatable = true;
  static override args = { columns: columnsOf(Object.keys(columns), Object.keys(columns)) };
  static override flags = {
    vhost,
    verbose,
    stream: option('name of the stream'),
    reference: option('name of the group'),
  };
  static override examples = ['rabbitctl list_stream_group_consumers --stream events --reference billing'];

  override validate(): void {
    pickColumns(columns, this.args.columns);
    checkConsumer(this.flags);
  }

  async run(): Promise<Result> {
    throw new NotOverHttp('HTTP does not list stream consumer groups');
  }
}

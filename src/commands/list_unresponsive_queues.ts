import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { columnsOf, flag, seconds, vhost } from '../cli/flags/input.ts';
import { allVhosts } from '../cli/flags/scripts.ts';
import { NotOverHttp } from '../errors.ts';
import type { Result } from '../format/result.ts';
import { pickColumns } from '../lists/rows-over-http.ts';

/** The node tool decides which of these columns its version supports. */
const columns = Object.fromEntries(
  ['name', 'durable', 'auto_delete', 'arguments', 'pid', 'recoverable_slaves'].map((name) => [name, name]),
);

export default class ListUnresponsiveQueues extends BaseCommand<typeof ListUnresponsiveQueues> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Lists queues that do not answer within a time limit';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'node-tool' };
  static override readonly partialAnswer = 'with-one-url';
  static override paged = true;
  static override repeatable = true;
  static override readonly formatter = 'table';
  static override args = { columns: columnsOf(Object.keys(columns), ['name']) };
  static override flags = {
    vhost,
    'queue-timeout': seconds('seconds to wait for each queue', undefined),
    local: flag('only queues whose leader runs on the target node'),
    ...allVhosts('unresponsive queues'),
  };
  static override examples = ['rabbitctl list_unresponsive_queues'];

  override validate(): void {
    pickColumns(columns, this.args.columns);
  }

  async run(): Promise<Result> {
    throw new NotOverHttp('HTTP cannot test whether queues respond');
  }
}

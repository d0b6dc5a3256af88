import { NodeToolCommand } from '../cli/base-command.ts';
import { integer, optional, text } from '../cli/flags/input.ts';
import { UsageError } from '../errors.ts';

export default class Wait extends NodeToolCommand<typeof Wait> {
  static override readonly section = 'node_management';
  static override summary = 'Waits until RabbitMQ has started on the node';
  static override readonly tool = 'rabbitmqctl';
  static override hasData = false;
  static override waits = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override args = { pidfile: optional(text('PID file of the node')) };
  static override flags = { pid: integer('process ID of the node', undefined, 'P') };
  static override examples = ['rabbitctl -n rabbit@mq1 wait /var/lib/rabbitmq/mnesia/rabbit@mq1.pid'];

  override validate(): void {
    const { pidfile } = this.args;
    const { pid } = this.flags;
    if (pidfile !== undefined && pid !== undefined) throw new UsageError('Cannot specify both pid and pidfile');
    if (pidfile === undefined && pid === undefined) throw new UsageError('No pid or pidfile specified');
  }
}

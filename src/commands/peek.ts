import { NodeToolCommand } from '../cli/base-command.ts';
import { text, vhost } from '../cli/flags/input.ts';
import { UsageError } from '../errors.ts';

export default class Peek extends NodeToolCommand<typeof Peek> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Shows a message in a quorum queue without consuming it';
  static override readonly tool = 'rabbitmq-queues';
  static override args = { queue: text('quorum queue'), position: text('position of the message, starting at 1') };
  static override flags = { vhost };
  static override examples = ['rabbitctl peek orders 1'];

  override validate(): void {
    const { position } = this.args;
    if (!/^\+?\d+$/.test(position) || Number(position) === 0)
      throw new UsageError('position value must be a positive integer');
  }
}

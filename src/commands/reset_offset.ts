import { type Needs, NodeToolCommand } from '../cli/base-command.ts';
import { option, vhost } from '../cli/flags/input.ts';
import { checkConsumer } from '../cli/flags/queues.ts';

export default class ResetOffset extends NodeToolCommand<typeof ResetOffset> {
  static override readonly section = 'plugin';
  static override summary = 'Resets the stored offset of a stream consumer';
  static override description =
    'The consumer loses its position in the stream, and can read messages again at its next start. No message is deleted. `list_stream_tracking` shows the present offset, which only a client can store again.';
  static override readonly tool = 'rabbitmq-streams';
  static override needs: Needs = { via: 'node-tool', plugin: 'rabbitmq_stream' };
  static override hasData = false;
  static override risky = true;
  static override flags = { vhost, stream: option('stream'), reference: option('name of the consumer') };
  static override examples = ['rabbitctl reset_offset --stream events --reference billing'];

  override validate(): void {
    checkConsumer(this.flags);
  }
}

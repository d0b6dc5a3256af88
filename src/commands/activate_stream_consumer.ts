import { type Needs, NodeToolCommand } from '../cli/base-command.ts';
import { option, vhost } from '../cli/flags/input.ts';
import { checkConsumer } from '../cli/flags/queues.ts';

export default class ActivateStreamConsumer extends NodeToolCommand<typeof ActivateStreamConsumer> {
  static override readonly section = 'plugin';
  static override summary = 'Activates a consumer in a single active consumer group';
  static override readonly tool = 'rabbitmq-streams';
  static override needs: Needs = { via: 'node-tool', plugin: 'rabbitmq_stream' };
  static override hasData = false;
  static override flags = { vhost, stream: option('stream'), reference: option('name of the group') };
  static override examples = ['rabbitctl activate_stream_consumer --stream events --reference billing'];

  override validate(): void {
    checkConsumer(this.flags);
  }
}

import { type Needs, NodeToolCommand } from '../cli/base-command.js';
import { option, vhost } from '../cli/flags/input.js';
import { checkConsumer } from '../cli/flags/queues.js';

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

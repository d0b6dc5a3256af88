import { NodeToolCommand } from '../cli/base-command.ts';
import { text, vhost } from '../cli/flags/input.ts';

export default class SetStreamRetentionPolicy extends NodeToolCommand<typeof SetStreamRetentionPolicy> {
  static override readonly section = 'policies';
  static override summary = 'Sets how long a stream keeps its messages';
  static override readonly tool = 'rabbitmq-streams';
  static override hasData = false;
  static override args = { stream: text('stream'), policy: text('retention period, such as 7D or 2h') };
  static override flags = { vhost };
  static override examples = ['rabbitctl set_stream_retention_policy events 30D'];
}

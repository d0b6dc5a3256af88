import { NodeToolCommand } from '../cli/base-command.ts';
import { option, text, vhost } from '../cli/flags/input.ts';

export default class RestartStream extends NodeToolCommand<typeof RestartStream> {
  static override readonly section = 'replication';
  static override summary = 'Restarts a stream';
  static override description =
    "The stream's publishers and consumers are interrupted while it elects a leader. Its confirmed messages stay. `stream_status` shows its replicas.";
  static override readonly tool = 'rabbitmq-streams';
  static override hasData = false;
  static override risky = true;
  static override args = { stream: text('stream') };
  static override flags = { vhost, 'preferred-leader-node': option('preferred leader after the restart') };
  static override examples = ['rabbitctl restart_stream events'];
}

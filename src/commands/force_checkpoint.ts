import { NodeToolCommand } from '../cli/base-command.ts';
import { flag, option } from '../cli/flags/input.ts';

export default class ForceCheckpoint extends NodeToolCommand<typeof ForceCheckpoint> {
  static override readonly section = 'replication';
  static override summary = 'Makes quorum queues write a checkpoint';
  static override description =
    "This can free disk space, and causes disk writes for each matching queue. Clients stay connected, and no message is lost. `quorum_status` shows a queue's snapshot index.";
  static override readonly tool = 'rabbitmq-queues';
  static override risky = true;
  static override readonly target = 'node';
  static override flags = {
    'vhost-pattern': option('regular expression for virtual host names'),
    'queue-pattern': option('regular expression for queue names'),
    'errors-only': flag('list only failures'),
  };
  static override examples = ['rabbitctl -n rabbit@mq1 force_checkpoint'];
}

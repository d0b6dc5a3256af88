import { type Needs, NodeToolCommand } from '../cli/base-command.ts';
import { naming, text, vhost } from '../cli/flags/input.ts';
import { ifExists } from '../cli/flags/scripts.ts';

export default class DeleteSuperStream extends NodeToolCommand<typeof DeleteSuperStream> {
  static override readonly section = 'plugin';
  static override summary = 'Deletes a super stream and its partitions';
  static override description =
    'The messages and stored offsets of all partitions cannot be brought back. `list_queues name messages` shows the partitions, and `list_stream_consumers` who reads them.';
  static override readonly tool = 'rabbitmq-streams';
  static override needs: Needs = { via: 'node-tool', plugin: 'rabbitmq_stream' };
  static override hasData = false;
  static override risky = true;
  static override args = { name: naming('exchange', text('super stream')) };
  static override flags = { vhost, ...ifExists('superStream') };
  static override examples = ['rabbitctl delete_super_stream orders'];
}

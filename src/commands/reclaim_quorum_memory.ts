import { NodeToolCommand } from '../cli/base-command.ts';
import { text, vhost } from '../cli/flags/input.ts';

export default class ReclaimQuorumMemory extends NodeToolCommand<typeof ReclaimQuorumMemory> {
  static override readonly section = 'operations';
  static override summary = 'Makes a quorum queue release the memory of its log';
  static override readonly tool = 'rabbitmq-queues';
  static override hasData = false;
  static override args = { quorum_queue: text('quorum queue') };
  static override flags = { vhost };
  static override examples = ['rabbitctl reclaim_quorum_memory orders'];
}

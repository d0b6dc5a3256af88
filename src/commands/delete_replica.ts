import { NodeToolCommand } from '../cli/base-command.ts';
import { text, vhost } from '../cli/flags/input.ts';
import { ifExists } from '../cli/flags/scripts.ts';

export default class DeleteReplica extends NodeToolCommand<typeof DeleteReplica> {
  static override readonly section = 'replication';
  static override summary = 'Removes a replica of a stream';
  static override description =
    "The node's copy of the stream is deleted, so the stream may tolerate fewer node failures, and consumers that read from that copy are interrupted. `add_replica` adds a new copy, and `stream_status` shows the present ones.";
  static override readonly tool = 'rabbitmq-streams';
  static override hasData = false;
  static override risky = true;
  static override args = { stream: text('stream'), node: text('node to remove the replica from') };
  static override flags = { vhost, ...ifExists('queue') };
  static override examples = ['rabbitctl delete_replica events rabbit@mq3'];
}

import { NodeToolCommand } from '../cli/base-command.ts';
import { text, vhost } from '../cli/flags/input.ts';
import { ifNotExists } from '../cli/flags/scripts.ts';

export default class AddReplica extends NodeToolCommand<typeof AddReplica> {
  static override readonly section = 'replication';
  static override summary = 'Adds a replica of a stream';
  static override readonly tool = 'rabbitmq-streams';
  static override hasData = false;
  static override args = { stream: text('stream'), node: text('node to add a replica on') };
  static override flags = { vhost, ...ifNotExists('member') };
  static override examples = ['rabbitctl add_replica events rabbit@mq3'];
}

import { BaseCommand } from '../cli/base-command.js';
import { flag, integer, ours, text } from '../cli/input.js';
import { ownCommandFlags } from '../cli/node-operation-options.js';
import type { Result } from '../format/result.js';

export default class StopNode extends BaseCommand<typeof StopNode> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Stops the broker of one node, a member or not, and no other broker of its machine';
  static override args = { node: text('the node: rabbit@mq2') };
  static override flags = {
    wait: ours(integer('seconds to wait until it is down', 600)),
    'allow-unavailable-queues': ours(flag('go on although queues are not available without this node')),
    'stop-command': ownCommandFlags['stop-command'],
    'commands-on': ownCommandFlags['commands-on'],
  };
  static override readonly formatter = 'table';
  static override examples = ['rabbitctl -C prod stop-node rabbit@mq2 --yes'];

  // Loads the implementation lazily.
  async run(): Promise<Result> {
    return (await import('../operations/one-broker.js')).stopNode(this.context);
  }
}

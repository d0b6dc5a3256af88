import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { ownerSshTo, runDetection } from '../cli/declaration/access.ts';
import { rabbitctlOnly, seconds, text } from '../cli/flags/input.ts';
import { optionFlags } from '../cli/flags/run-flags.ts';
import type { Result } from '../format/result.ts';
import { commands } from '../run-options/shared.ts';

const customCommandFlags = optionFlags({ commands });

export default class StartNode extends BaseCommand<typeof StartNode> {
  static override readonly section = 'whole_cluster';
  static override summary =
    'Starts the broker of one node, clustered or not: the service or process with exactly that node name';
  static override description =
    'Starts the broker over SSH, and waits for it. `stop-node` stops it again. If the node does not come up, `doctor NODE` looks for the cause.';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [ownerSshTo('the node to start'), runDetection],
  };
  static override guide = 'docs/restarts.md';
  static override waits = true;
  static override args = { node: text('node name, such as rabbit@mq2') };
  static override flags = {
    wait: rabbitctlOnly(seconds('seconds to wait for the node to start', 600)),
    'start-command': customCommandFlags['start-command'],
    'commands-on': customCommandFlags['commands-on'],
  };
  static override readonly formatter = 'table';
  static override examples = ['# Start the broker of one node', 'rabbitctl -C prod start-node rabbit@mq2'];

  // Loads the implementation lazily.
  async run(): Promise<Result> {
    return (await import('../operations/start-stop-node/start-stop.ts')).startNode(this.context);
  }
}

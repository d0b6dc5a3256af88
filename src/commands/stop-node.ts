import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { ownerSshTo, runDetection } from '../cli/declaration/access.ts';
import { flag, rabbitctlOnly, seconds, text } from '../cli/flags/input.ts';
import { overrideFlags } from '../cli/flags/operations.ts';
import { optionFlags } from '../cli/flags/run-flags.ts';
import { allowing, stopOverrides } from '../cluster/stored-runs/run-options.ts';
import type { Result } from '../format/result.ts';
import { commands, keepConnections } from '../run-options/shared.ts';

const customCommandFlags = optionFlags({ commands });

export default class StopNode extends BaseCommand<typeof StopNode> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Stops the broker of one node, clustered or not; other brokers on its machine keep running';
  static override description =
    'The node is not drained first: its clients are disconnected at once. The command refuses if queues would become unavailable, if messages would be lost, or if the node would not boot again. `start-node` starts the broker again. To look first, add --dry-run.';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [ownerSshTo('the node to stop'), runDetection],
  };
  static override risky = true;
  static override showsDryRun = true;
  static override guide = 'docs/restarts.md';
  static override waits = true;
  static override args = { node: text('node name, such as rabbit@mq2') };
  static override flags = {
    wait: rabbitctlOnly(seconds('seconds to wait for the node to stop', 600)),
    'allow-unavailable-queues': rabbitctlOnly(flag('continue even if queues become unavailable without this node')),
    ...overrideFlags({ overrides: { ...stopOverrides, ...allowing('deprecated-features', 'boot-definitions') } }),
    ...optionFlags({ keepConnections }),
    'stop-command': customCommandFlags['stop-command'],
    'commands-on': customCommandFlags['commands-on'],
  };
  static override readonly formatter = 'table';
  static override examples = [
    '# Stop the broker of one node, without a question',
    'rabbitctl -C prod stop-node rabbit@mq2 --yes',
  ];

  // Loads the implementation lazily.
  async run(): Promise<Result> {
    return (await import('../operations/start-stop-node/start-stop.ts')).stopNode(this.context);
  }
}

import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { httpTo } from '../cli/declaration/access.ts';
import { option, vhost } from '../cli/flags/input.ts';
import { overrideFlags, runFlags } from '../cli/flags/operations.ts';
import { amqpUrl } from '../cli/flags/queues.ts';
import { rollingArguments } from '../cli/flags/rolling.ts';
import { optionFlags } from '../cli/flags/run-flags.ts';
import type { Result } from '../format/result.ts';
import { checkVhostMoveOptions, vhostMoveCommand } from '../operations/move-vhost/entry.ts';
import { vhostMoveOverrides } from '../operations/move-vhost/spec.ts';
import { moveVhostOptions } from '../run-options/queues.ts';

const { 'max-outage': maxOutage, ...moveFlags } = optionFlags(moveVhostOptions);

export default class MoveVhost extends BaseCommand<typeof MoveVhost> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Moves a virtual host with its messages to another cluster, and back';
  static override description =
    'All clients of the virtual host are disconnected on both clusters, and cannot connect while the messages move. Exclusive and auto-delete queues end with their clients; the run blocks if an auto-delete queue has a backlog. Streams start empty on the target. The source stays closed afterwards. To undo the move, move the virtual host back. `plan` estimates the downtime and changes nothing.';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [httpTo('one node of each cluster', 'administrator'), 'AMQP to one node of each cluster'],
  };
  static override risky = true;
  static override guide = 'docs/move.md';
  static override args = rollingArguments;
  static override flags = {
    vhost,
    ...moveFlags,
    'max-outage': maxOutage,
    'amqp-url': amqpUrl,
    'to-amqp-url': option('like --amqp-url, for the target'),
    ...runFlags,
    'state-timeout': {
      ...runFlags['state-timeout'],
      description: 'seconds that a step may go without progress, such as move=600',
    },
    ...overrideFlags({ overrides: vhostMoveOverrides }),
  };
  static override stopsGracefully = true;
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    '# Check both clusters, and estimate the downtime',
    'rabbitctl -C blue move-vhost plan -p shop --to green',
    '# Rehearse: copy the definitions while blue goes on serving',
    'rabbitctl -C blue move-vhost -p shop --to green --definitions-only',
    '# Move, and let your program point the applications at green',
    'rabbitctl -C blue move-vhost -p shop --to green --hook-switch ./point-at-green',
    '# Move back',
    'rabbitctl -C green move-vhost -p shop --to blue',
  ];

  override validate(): void {
    checkVhostMoveOptions(this.args.action, this.flags);
  }

  async run(): Promise<Result> {
    return vhostMoveCommand(this.context);
  }
}

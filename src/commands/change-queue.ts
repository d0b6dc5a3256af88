import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { httpTo } from '../cli/declaration/access.ts';
import { naming, optionalVhost, rabbitctlOnly, withAction, words } from '../cli/flags/input.ts';
import { overrideFlags, runFlags, timeoutFlag } from '../cli/flags/operations.ts';
import { optionFlags } from '../cli/flags/run-flags.ts';
import { settingFlags } from '../cli/flags/settings.ts';
import { pattern } from '../cli/flags/topology.ts';
import type { Result } from '../format/result.ts';
import { changeCommand } from '../operations/change-queue/entry.ts';
import { changeQueueSpec } from '../operations/change-queue/spec.ts';
import { parseAction } from '../run-options/actions.ts';
import { changeQueueOptions } from '../run-options/queues.ts';
import { checkOptions } from '../runs/options/operation-flags.ts';
import { queueArguments } from '../versions/refusals/accepted-keys.ts';

export default class ChangeQueue extends BaseCommand<typeof ChangeQueue> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Gives a queue other arguments or another type, and keeps its name, bindings and messages';
  static override description =
    'All clients of the virtual host are disconnected, and cannot connect while the messages move. Exclusive and auto-delete queues end with their clients; the run blocks if an auto-delete queue has a backlog. Afterwards RabbitMQ refuses clients that still declare the old arguments. To undo the change, change the queue back. `plan` estimates the downtime and changes nothing.';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [httpTo('one node', 'administrator'), 'the plugin rabbitmq_shovel'],
  };
  static override risky = true;
  static override guide = 'docs/queues.md';
  static override args = {
    name: naming('queue', withAction(words('the queue; or plan QUEUE; or status, resume, abort, history [RUN]'))),
  };
  static override flags = {
    vhost: optionalVhost,
    ...settingFlags('argument', 'x-max-length', [...queueArguments.keys()]),
    ...optionFlags(changeQueueOptions),
    pattern: rabbitctlOnly({ ...pattern, description: 'change all queues whose names match this regular expression' }),
    ...runFlags,
    ...timeoutFlag(changeQueueSpec),
    ...overrideFlags(changeQueueSpec),
  };
  static override stopsGracefully = true;
  // Per request.
  static override timeout = 60;
  static override readonly formatter = 'table';
  static override examples = [
    '# Add a length limit, and remove the TTL',
    'rabbitctl change-queue orders -p shop --set x-max-length=50000 --unset x-message-ttl',
    '# Turn a quorum queue into a classic queue',
    'rabbitctl change-queue delay_300000 -p shop --queue-type classic',
    '# See what a change of several queues would do',
    "rabbitctl change-queue plan --pattern '^mail\\.' -p shop --set x-dead-letter-exchange=dead",
  ];

  override validate(): void {
    const { action, names } = parseAction(this.args.name);
    const options = () => changeQueueSpec.options(this.flags, names);
    checkOptions(changeQueueSpec, action, this.flags, options);
  }

  async run(): Promise<Result> {
    return changeCommand(this.context, this.args.name);
  }
}

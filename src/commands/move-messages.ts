import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { httpTo } from '../cli/declaration/access.ts';
import { naming, vhost, withAction, words } from '../cli/flags/input.ts';
import { overrideFlags } from '../cli/flags/operations.ts';
import { amqpUrl, messageConditions, searchHelp } from '../cli/flags/queues.ts';
import { rollingFlags } from '../cli/flags/rolling.ts';
import { optionFlags } from '../cli/flags/run-flags.ts';
import type { Result } from '../format/result.ts';
import { moveCommand } from '../operations/move-messages/entry.ts';
import { parseMoveInput } from '../operations/move-messages/options.ts';
import { moveMessagesSpec } from '../operations/move-messages/spec.ts';
import { moveMessagesOptions } from '../run-options/queues.ts';
import { checkOptions } from '../runs/options/operation-flags.ts';

const { limit, ...moveFlags } = optionFlags(moveMessagesOptions);

export default class MoveMessages extends BaseCommand<typeof MoveMessages> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Moves messages to another queue, or returns dead letters to their queues';
  static override description =
    'A message leaves its queue only after the target has confirmed it, so a fault can duplicate messages. Clients stay connected, and the consumers of the target get the messages at once. `abort` does not move them back. `plan` counts the messages and moves none.' +
    `\n\n${searchHelp} The plan searches once, and the run again. A search that has neither seen every message nor reached --limit blocks the move.`;
  static override needs: Needs = {
    via: 'cluster',
    tag: 'policymaker',
    lines: [
      httpTo('one node', 'policymaker'),
      'with --to and no --filter: the plugin rabbitmq_shovel, and from 4.3.8 and 4.4.1 the tag administrator',
      'with --to-origin or --filter: AMQP to one node',
    ],
  };
  static override risky = true;
  static override guide = 'docs/messages.md';
  static override args = {
    name: naming(
      'queue',
      withAction(
        words('the source queue; or plan QUEUE; or status, resume, abort or history, each with an optional RUN'),
      ),
    ),
  };
  static override flags = {
    vhost: { ...vhost, selectsRun: true },
    ...moveFlags,
    filter: messageConditions,
    'amqp-url': amqpUrl,
    limit,
    progress: rollingFlags.progress,
    'state-timeout': {
      ...rollingFlags['state-timeout'],
      description: 'seconds that a step may go without progress, such as move=600',
    },
    accept: rollingFlags.accept,
    'take-over': rollingFlags['take-over'],
    'detailed-exit-codes': rollingFlags['detailed-exit-codes'],
    ...overrideFlags(moveMessagesSpec),
  };
  static override stopsGracefully = true;
  static override searches = true as const;
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    '# Move all messages that are in the queue now',
    'rabbitctl move-messages orders.dlq --to orders -p shop',
    '# Move only the first ten',
    'rabbitctl move-messages orders.dlq --to orders --limit 10',
    '# Count the dead letters by the queue that they came from',
    'rabbitctl move-messages plan orders.dlq --to-origin',
    '# Retry only the expired messages of one tenant',
    'rabbitctl move-messages orders.dlq --to-origin --filter headers.tenant=acme --filter reason=expired',
  ];

  override validate(): void {
    const { action, options } = parseMoveInput(this.args.name, this.flags);
    checkOptions(moveMessagesSpec, action, this.flags, options);
  }

  async run(): Promise<Result> {
    this.cluster.amqpUrl = this.flags['amqp-url'];
    return moveCommand(this.context, parseMoveInput(this.args.name, this.flags));
  }
}

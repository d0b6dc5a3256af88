import { BaseCommand, type Needs } from '../cli/base-command.js';
import { flag, naming, option, parsedOption, parsePositiveInteger, vhost, words } from '../cli/flags/input.js';
import { amqpUrl } from '../cli/flags/queues.js';
import { rollingFlags } from '../cli/flags/rolling.js';
import { httpTo } from '../cli/support/access.js';
import type { Result } from '../format/result.js';
import { parseMoveInput } from '../operations/move-messages/options.js';
import { checkOptions } from '../runs/options/operation-flags.js';

export default class MoveMessages extends BaseCommand<typeof MoveMessages> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Moves messages to another queue, or returns dead letters to their queues';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [
      httpTo('one node', 'administrator'),
      'with --to: the plugin rabbitmq_shovel; with --to-origin: AMQP to one node',
    ],
  };
  static override risky = true;
  static override guide = 'docs/move-messages.md';
  static override args = {
    name: naming('queue', words('the source queue; or plan QUEUE; or status, resume, abort, history [RUN]')),
  };
  static override flags = {
    vhost,
    to: option('the target queue, which must exist'),
    'to-origin': flag('return each dead letter to the queue in which it died; needs AMQP'),
    'amqp-url': amqpUrl,
    limit: parsedOption('move at most this many messages from the head of the queue', parsePositiveInteger),
    'allow-message-loss': flag('continue even if a delivery limit or a limit in bytes may drop messages'),
    'state-timeout': { ...rollingFlags['state-timeout'], description: 'seconds without progress: move=600' },
    'take-over': rollingFlags['take-over'],
    'detailed-exit-codes': rollingFlags['detailed-exit-codes'],
  };
  static override stopsGracefully = true;
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    'rabbitctl move-messages orders.dlq --to orders -p shop',
    'rabbitctl move-messages orders.dlq --to orders --limit 10',
    'rabbitctl move-messages plan orders.dlq --to-origin',
  ];

  override validate(): void {
    const { action, options } = parseMoveInput(this.args.name, this.flags);
    checkOptions(action, { 'state-timeout': this.flags['state-timeout'] }, options);
  }

  async run(): Promise<Result> {
    const { action, run, options } = parseMoveInput(this.args.name, this.flags);
    const { operation, withArguments } = await import('../runs/runner/dispatch.js');
    this.cluster.amqpUrl = this.flags['amqp-url'];
    return operation('move-messages', withArguments(this.context, { action, run }), options);
  }
}

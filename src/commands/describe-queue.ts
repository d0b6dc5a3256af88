import { BaseCommand, type Needs } from '../cli/base-command.js';
import { text, vhost } from '../cli/flags/input.js';
import { noSuchQueue } from '../cli/support/explain-errors.js';
import type { Term } from '../format/erlang/term.js';
import { type Result, value } from '../format/result.js';

export default class DescribeQueue extends BaseCommand<typeof DescribeQueue> {
  static override readonly section = 'queues_and_messages';
  static override summary =
    'Shows one queue: replicas, rates, the origin of each setting, bindings, dead letters, consumers and health';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override guide = 'docs/health.md';
  static override repeatable = true;
  static override args = { queue: text('name of the queue') };
  static override flags = { vhost };
  static override examples = [
    'rabbitctl describe-queue orders -p shop',
    'rabbitctl describe-queue orders -p shop -o json | jq .settings',
  ];

  async run(): Promise<Result> {
    const { cluster, settings, args, flags, outputFormat, colour } = this.context;
    const { describeQueue } = await import('../describe/queue.js');
    const queue = await describeQueue(cluster, settings, flags.vhost, args.queue);
    if (queue === undefined) throw noSuchQueue(args.queue, flags.vhost, (await this.version()).rabbitmq);
    if (outputFormat !== 'text') return value(queue as unknown as Term);
    const screen = (await import('../describe/queue-text.js')).queueText(queue, colour.stdout);
    const start = async (sink: (stream: 'stdout', chunk: Uint8Array) => unknown) => {
      await sink('stdout', Buffer.from(screen));
      return 0;
    };
    return { kind: 'passed', verbatim: true, start };
  }
}

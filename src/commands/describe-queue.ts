import type { Queue } from '../api/queues.ts';
import { noSuchVhost } from '../api/refusals.ts';
import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { text, vhost } from '../cli/flags/input.ts';
import { visibleVhosts } from '../cluster/visibility.ts';
import { DataError } from '../errors.ts';
import type { Result } from '../format/result.ts';
import { currentConsumers, mayReachNode } from '../lists/unseen-consumers.ts';
import type { description } from '../output/answers/queues.ts';
import { asReport, reportResult } from '../output/report.ts';
import { commandToType } from '../text/advice.ts';

export default class DescribeQueue extends BaseCommand<typeof DescribeQueue> {
  static override readonly section = 'queues_and_messages';
  static override summary =
    'Shows one queue: replicas, rates, the origin of each setting, bindings, dead letters, consumers and health';
  static override needs: Needs = { via: 'http', tag: 'monitoring' };
  static override guide = 'docs/monitor.md';
  static override repeatable = true;
  // Per request: the statistics wait for a frozen node, and what does not arrive is shown as unknown.
  static override timeout = 10;
  static override args = { queue: text('name of the queue') };
  static override flags = { vhost };
  static override examples = [
    'rabbitctl describe-queue orders -p shop',
    'rabbitctl describe-queue orders -p shop -o json | jq .settings',
  ];

  async run(): Promise<Result> {
    const { cluster, settings, args, flags, outputFormat, colour, reportGap } = this.context;
    const countConsumers = async (queue: Queue) => (await currentConsumers(this.context, [queue]))?.[0];
    const { describeQueue } = await import('../describe/queue.ts');
    const context = { cluster, settings, reportGap, countConsumers, mayReachNode: mayReachNode(settings) };
    const queue = await describeQueue(context, flags.vhost, args.queue);
    if (queue === undefined) {
      if (!(await visibleVhosts(cluster.api)).includes(flags.vhost)) throw noSuchVhost(flags.vhost)();
      const list = commandToType('list_queues', [], { vhost: flags.vhost });
      throw new DataError(`There is no queue "${args.queue}" in virtual host "${flags.vhost}"`, {
        hint: `To list its queues: ${list}`,
      });
    }
    if (outputFormat !== 'text') return reportResult<typeof description>(asReport(queue));
    const screen = (await import('../describe/queue-text.ts')).queueText(queue, colour.stdout);
    return (await import('../describe/screen.ts')).screenResult(screen);
  }
}

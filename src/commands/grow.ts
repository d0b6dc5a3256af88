import { growOnNode, noSuchMember } from '../api/queues.ts';
import { mapNotFound } from '../api/refusals.ts';
import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { runWithUnknownOutcome } from '../cli/fallback/unknown-outcome.ts';
import { flag, option, text } from '../cli/flags/input.ts';
import { checkMembership, checkStrategy, membership } from '../cli/flags/queues.ts';
import { NotOverHttp, UsageError } from '../errors.ts';
import type { Result } from '../format/result.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class Grow extends BaseCommand<typeof Grow> {
  static override readonly section = 'cluster_management';
  static override summary = 'Adds a member on a node to all quorum queues, or to those with an even member count';
  static override readonly tool = 'rabbitmq-queues';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override readonly formatter = 'table';
  static override args = { node: text('node to add the members on'), strategy: text('all or even') };
  static override flags = {
    'vhost-pattern': option('only in virtual hosts that match; default ".*"'),
    'queue-pattern': option('only queues that match; default ".*"'),
    'errors-only': flag('list only failures'),
    membership,
  };
  static override examples = ['rabbitctl grow rabbit@mq3 all --queue-pattern "^orders"'];

  override validate(): void {
    const { strategy } = this.args;
    checkStrategy(strategy);
    checkMembership(this.flags.membership);
  }

  async run(): Promise<Result> {
    const { cluster, args, flags } = this.context;
    const { 'vhost-pattern': vhosts, 'queue-pattern': queues, membership } = flags;
    return runWithUnknownOutcome('HTTP does not report the result for each queue', this.context, async () => {
      const { rabbitmq } = await this.version();
      if (!hasFeature(rabbitmq, 'quorum_members_over_http'))
        throw new NotOverHttp('HTTP cannot add members before 3.11.19 and 3.12.1');
      if (membership !== undefined && !hasFeature(rabbitmq, 'quorum_membership'))
        throw new UsageError('--membership requires RabbitMQ 3.13 or later');
      await mapNotFound(
        growOnNode(cluster.api, args.node, { strategy: args.strategy, vhosts, queues, membership }),
        noSuchMember(args.node),
      );
    });
  }
}

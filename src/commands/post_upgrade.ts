import { rebalanceLeaders } from '../api/queues.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { runWithUnknownOutcome } from '../cli/fallback/unknown-outcome.ts';
import type { Result } from '../format/result.ts';

export default class PostUpgrade extends BaseCommand<typeof PostUpgrade> {
  static override readonly section = 'upgrade';
  static override summary = 'Runs post-upgrade tasks: rebalances queue leaders';
  static override readonly tool = 'rabbitmq-upgrade';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override readonly target = 'node';
  static override examples = ['rabbitctl -n rabbit@mq1 post_upgrade'];

  override banner(): Banner {
    return ['Executing post upgrade tasks...', 'Rebalancing queue masters...'];
  }

  async run(): Promise<Result> {
    return runWithUnknownOutcome('HTTP does not report the resulting leader count of each node', this.context, () =>
      rebalanceLeaders(this.node.api),
    );
  }
}

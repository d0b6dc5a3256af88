import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { httpTo } from '../cli/declaration/access.ts';
import { argument, flag, oneOf, option, optional, rabbitctlOnly, seconds, withAction } from '../cli/flags/input.ts';
import { overrides } from '../cluster/stored-runs/run-options.ts';
import { UsageError } from '../errors.ts';
import type { Result } from '../format/result.ts';

export default class RebalanceLeaders extends BaseCommand<typeof RebalanceLeaders> {
  static override readonly section = 'whole_cluster';
  static override summary =
    'Rebalances queue and stream leaders: shows the plan, asks for confirmation, and reports what moved';
  static override description =
    'Clients stay connected, but each queue whose leader moves pauses for a moment. The command refuses while dead letters flow that this could drop. The leaders are not moved back afterwards. `plan` predicts the moves and changes nothing.';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [
      httpTo('one node', 'administrator'),
      'with --type or a pattern: SSH to a node, with sudo, to run rabbitmq-queues',
    ],
  };
  static override guide = 'docs/restarts.md';
  static override waits = true;
  static override args = {
    action: withAction(
      optional(
        argument(
          'plan, run',
          (word) => {
            if (word === 'plan' || word === 'run') return word;
            throw new UsageError(`unknown action ${word}`, { hint: 'Use plan or run.' });
          },
          ['plan', 'run'],
        ),
      ),
    ),
  };
  static override flags = {
    type: rabbitctlOnly(oneOf('queue type to rebalance', ['all', 'quorum', 'stream', 'classic'], 'all')),
    'vhost-pattern': rabbitctlOnly(option('only in virtual hosts that match this regular expression')),
    'queue-pattern': rabbitctlOnly(option('only queues that match')),
    wait: rabbitctlOnly(seconds('seconds to wait for the leaders to settle', 600)),
    'allow-dead-letter-loss': rabbitctlOnly(flag(overrides['dead-letter-loss'])),
  };
  static override readonly formatter = 'table';
  static override examples = [
    '# See which leaders would move',
    'rabbitctl -C prod rebalance-leaders plan',
    '# Move them, without a question',
    'rabbitctl -C prod rebalance-leaders --yes',
    '# Move only the leaders of quorum queues in one virtual host',
    'rabbitctl -C prod rebalance-leaders --type quorum --vhost-pattern "^shop$"',
  ];

  // Loads the implementation lazily.
  async run(): Promise<Result> {
    return (await import('../operations/rebalance-leaders/procedure.ts')).runRebalance(this.context);
  }
}

import { BaseCommand } from '../cli/base-command.js';
import { argument, integer, oneOf, option, optional, ours } from '../cli/input.js';
import { UsageError } from '../errors.js';
import type { Result } from '../format/result.js';

export default class RebalanceLeaders extends BaseCommand<typeof RebalanceLeaders> {
  static override readonly section = 'whole_cluster';
  static override summary =
    'Spreads leaders of queues and streams over the nodes: shows what would move, asks, and looks what moved';
  static override args = {
    action: optional(
      argument(
        'plan, run',
        (word) => {
          if (word === 'plan' || word === 'run') return word;
          throw new UsageError(`there is no ${word} here`, { hint: 'There are plan and run.' });
        },
        ['plan', 'run'],
      ),
    ),
  };
  static override flags = {
    type: ours(oneOf('what is moved', ['all', 'quorum', 'stream', 'classic'], 'all')),
    'vhost-pattern': ours(option('only in virtual hosts that match this regular expression')),
    'queue-pattern': ours(option('only queues that match')),
    wait: ours(integer('seconds to wait until leaders have come to rest', 600)),
  };
  static override readonly formatter = 'table';
  static override examples = [
    'rabbitctl -C prod rebalance-leaders plan',
    'rabbitctl -C prod rebalance-leaders --yes',
    'rabbitctl -C prod rebalance-leaders --type quorum --vhost-pattern "^shop$"',
  ];

  // Loads the implementation lazily.
  async run(): Promise<Result> {
    return (await import('../operations/leaders/run-rebalance.js')).runRebalance(this.context);
  }
}

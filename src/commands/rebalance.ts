import { rebalanceLeaders } from '../api/queues.ts';
import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { runWithUnknownOutcome } from '../cli/fallback/unknown-outcome.ts';
import { option, text } from '../cli/flags/input.ts';
import { allowLeaderLosses } from '../cli/flags/scripts.ts';
import { asUnknown, DataError, NotOverHttp } from '../errors.ts';
import type { Result } from '../format/result.ts';
import { objectKey } from '../text/object-key.ts';

/** The types of all versions. The node tool decides which ones its version supports. */
const types = ['all', 'quorum', 'stream', 'classic'] as const;

export default class Rebalance extends BaseCommand<typeof Rebalance> {
  static override readonly section = 'cluster_management';
  static override summary = 'Spreads the leaders of replicated queues evenly over the nodes';
  static override readonly tool = 'rabbitmq-queues';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override readonly formatter = 'pretty_table';
  static override args = { type: text('all, quorum, stream (4.x) or classic (3.x)') };
  static override flags = {
    'vhost-pattern': option('only in virtual hosts that match; default ".*"'),
    'queue-pattern': option('only queues that match; default ".*"'),
    ...allowLeaderLosses,
  };
  static override examples = ['rabbitctl rebalance all', 'rabbitctl rebalance quorum --vhost-pattern "^shop$"'];

  override validate(): void {
    const { type } = this.args;
    if (types.some((one) => one === type)) return;
    throw new DataError(`type ${type} is not supported. Try one of ${types.join(', ')}.`, {
      exitCode: 69,
      // For users who know `rabbitmqadmin rebalance queues`.
      ...(type === 'queues' && { hint: "Did you mean 'rebalance all'?" }),
    });
  }

  override async sideEffects() {
    const { args, flags, cluster } = this.context;
    const { deadLetterLosses } = await import('../losses/dead-letter-losses.ts');
    const losses = await deadLetterLosses(this.context, cluster, () => true);
    if (losses.length === 0) return [];
    // Only now is it worth asking which leaders may move.
    const { previewRebalance } = await import('../operations/rebalance-leaders/procedure.ts');
    const type = types.find((one) => one === args.type) ?? 'all';
    const preview = await previewRebalance(cluster, { ...flags, type, wait: 0 }).catch(asUnknown);
    if (preview === undefined) return losses;
    const movable = new Set(preview.moves.length === 0 ? [] : preview.queues.map(objectKey));
    return deadLetterLosses(this.context, cluster, (queue) => movable.has(objectKey(queue)));
  }

  async run(): Promise<Result> {
    const { args, flags, cluster } = this.context;
    // HTTP can only rebalance all queues.
    const isSubset =
      args.type !== 'all' || flags['vhost-pattern'] !== undefined || flags['queue-pattern'] !== undefined;
    if (isSubset) throw new NotOverHttp('HTTP can only rebalance all queues');
    return runWithUnknownOutcome(reason, this.context, () => rebalanceLeaders(cluster.api));
  }
}

const reason = 'HTTP does not report the resulting leader count of each node';

import { BaseCommand, type Needs } from '../cli/base-command.js';
import { flag, naming, vhost } from '../cli/flags/input.js';
import { shardedQueueArguments, shardedQueueFlags } from '../cli/flags/operations.js';
import { ifExists } from '../cli/flags/scripts.js';
import { httpTo } from '../cli/support/access.js';
import type { Result } from '../format/result.js';
import { parseShardingInput } from '../operations/sharded-queue/options.js';
import { checkOptions } from '../runs/options/operation-flags.js';

export default class DeleteShardedQueue extends BaseCommand<typeof DeleteShardedQueue> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Deletes a sharded queue after its consumers have emptied it';
  static override needs: Needs = { via: 'cluster', tag: 'administrator', lines: [httpTo('one node', 'administrator')] };
  static override risky = true;
  static override guide = 'docs/sharded-queues.md';
  static override args = { ...shardedQueueArguments, name: naming('exchange', shardedQueueArguments.name) };
  static override flags = {
    vhost,
    'allow-message-loss': flag('delete the shards even if they hold messages'),
    ...ifExists('queue'),
    ...shardedQueueFlags,
  };
  static override stopsGracefully = true;
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    'rabbitctl delete-sharded-queue plan orders',
    'rabbitctl delete-sharded-queue orders -p shop',
  ];

  override validate(): void {
    const { action, options } = parseShardingInput('delete-sharded-queue', this.args.name, this.flags);
    checkOptions(action, { 'state-timeout': this.flags['state-timeout'] }, options);
  }

  async run(): Promise<Result> {
    const { action, run, options } = parseShardingInput('delete-sharded-queue', this.args.name, this.flags);
    const { operation, withArguments } = await import('../runs/runner/dispatch.js');
    return operation('delete-sharded-queue', withArguments(this.context, { action, run }), options);
  }
}

import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { httpTo } from '../cli/declaration/access.ts';
import { naming, vhost } from '../cli/flags/input.ts';
import { overrideFlags, runFlags, shardedQueueArguments, timeoutFlag } from '../cli/flags/operations.ts';
import { optionFlags } from '../cli/flags/run-flags.ts';
import { ifExists } from '../cli/flags/scripts.ts';
import type { Result } from '../format/result.ts';
import { deleteShardedQueueSpec } from '../operations/sharded-queue/spec.ts';
import { parseAction } from '../run-options/actions.ts';
import { deleteShardedQueueOptions } from '../run-options/queues.ts';
import { checkOptions } from '../runs/options/operation-flags.ts';
import { operation, withArguments } from '../runs/runner/dispatch.ts';

export default class DeleteShardedQueue extends BaseCommand<typeof DeleteShardedQueue> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Deletes a sharded queue after its consumers have emptied it';
  static override description =
    'Deletes the exchange, so stop the publishers first. The run then waits until the consumers have emptied the shards, and deletes them. Until the run has ended, `abort` declares all of it again. `plan` checks whether messages would be lost, and changes nothing.';
  static override needs: Needs = { via: 'cluster', tag: 'administrator', lines: [httpTo('one node', 'administrator')] };
  static override risky = true;
  static override guide = 'docs/definitions.md';
  static override args = { ...shardedQueueArguments, name: naming('exchange', shardedQueueArguments.name) };
  static override flags = {
    vhost,
    ...ifExists('queue'),
    ...optionFlags(deleteShardedQueueOptions),
    ...runFlags,
    ...timeoutFlag(deleteShardedQueueSpec),
    ...overrideFlags(deleteShardedQueueSpec),
  };
  static override stopsGracefully = true;
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    '# Check whether the deletion would lose messages',
    'rabbitctl delete-sharded-queue plan orders',
    '# Delete the exchange, and then the empty shards',
    'rabbitctl delete-sharded-queue orders -p shop',
  ];

  override validate(): void {
    const { action, names } = parseAction(this.args.name);
    checkOptions(deleteShardedQueueSpec, action, this.flags, () => deleteShardedQueueSpec.options(this.flags, names));
  }

  async run(): Promise<Result> {
    const { action, names, run } = parseAction(this.args.name);
    const options = () => deleteShardedQueueSpec.options(this.flags, names);
    return operation(deleteShardedQueueSpec, withArguments(this.context, { action, run }), options);
  }
}

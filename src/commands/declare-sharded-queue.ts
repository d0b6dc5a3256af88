import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { httpTo } from '../cli/declaration/access.ts';
import { vhost } from '../cli/flags/input.ts';
import { overrideFlags, runFlags, shardedQueueArguments, timeoutFlag } from '../cli/flags/operations.ts';
import { optionFlags } from '../cli/flags/run-flags.ts';
import { ifNotExists } from '../cli/flags/scripts.ts';
import { checkNewName } from '../cli/flags/topology.ts';
import type { Result } from '../format/result.ts';
import { declareShardedQueueSpec } from '../operations/sharded-queue/spec.ts';
import { shardName } from '../queues/shards.ts';
import { parseAction } from '../run-options/actions.ts';
import { declareShardedQueueOptions } from '../run-options/queues.ts';
import { checkOptions } from '../runs/options/operation-flags.ts';
import { operation, withArguments } from '../runs/runner/dispatch.ts';

export default class DeclareShardedQueue extends BaseCommand<typeof DeclareShardedQueue> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Declares queues spread over the nodes, and an exchange that divides messages among them';
  static override description =
    'Clients stay connected, and no message is moved or deleted. If you add shards to an existing sharded queue, some routing keys go to another shard, so their new messages can overtake older ones. The number of shards cannot be lowered again. `plan` shows the node of each shard and changes nothing.';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    plugin: 'rabbitmq_consistent_hash_exchange',
    lines: [httpTo('one node', 'administrator')],
  };
  static override guide = 'docs/definitions.md';
  static override args = shardedQueueArguments;
  static override flags = {
    vhost,
    ...optionFlags(declareShardedQueueOptions),
    ...ifNotExists(),
    ...runFlags,
    ...timeoutFlag(declareShardedQueueSpec),
    ...overrideFlags(declareShardedQueueSpec),
  };
  static override stopsGracefully = true;
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    '# See where three shards would be placed',
    'rabbitctl declare-sharded-queue plan orders --shards 3',
    '# Declare six shards, and choose the shard by a header',
    'rabbitctl declare-sharded-queue orders -p shop --shards 6 --hash-header customer',
  ];

  override validate(): void {
    const { action, names } = parseAction(this.args.name);
    checkOptions(declareShardedQueueSpec, action, this.flags, () => declareShardedQueueSpec.options(this.flags, names));
    if (names[0]) checkNewName(shardName(names[0], this.flags.shards ?? 1));
  }

  async run(): Promise<Result> {
    const { action, names, run } = parseAction(this.args.name);
    const options = () => declareShardedQueueSpec.options(this.flags, names);
    return operation(declareShardedQueueSpec, withArguments(this.context, { action, run }), options);
  }
}

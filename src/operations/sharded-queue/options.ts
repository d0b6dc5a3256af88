import { parseObjectArgument } from '../../api/json.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { UsageError } from '../../errors.ts';
import type { declareShardedQueueOptions } from '../../run-options/queues.ts';
import { type FlagsFor, type OperationFlags, runOptionsOf } from '../../runs/options/operation-flags.ts';
import type { Plan } from '../../runs/records/plan.ts';
import { commandToType } from '../../text/advice.ts';

export interface ShardingPlan extends Plan {
  readonly sharded?: ShardLayout;
}

/** The objects that a run creates or deletes. A deletion stores them, so that `abort` can create them again. */
export interface ShardLayout {
  readonly vhost: string;
  readonly name: string;
  /** An `ExchangeDefinition` as JSON text; absent if the run leaves the exchange as it is. */
  readonly exchange?: string;
  readonly shards: readonly Shard[];
  readonly bindings: readonly ShardBinding[];
}

export interface Shard {
  readonly name: string;
  readonly node: string;
  /** A `QueueDefinition` as JSON text. */
  readonly definition: string;
}

export interface ShardBinding {
  readonly shard: string;
  /** The routing key, which is the shard's share of the hash ring. */
  readonly weight: string;
}

export type DeclarationFlags = FlagsFor<typeof declareShardedQueueOptions> & { readonly vhost: string };

/** Throws UsageError. */
export function declarationOptionsOf(flags: DeclarationFlags, [name = '']: readonly string[]): RunOptions {
  const { vhost, shards, 'queue-type': type, 'hash-header': header, 'hash-property': property } = flags;
  requireName(name);
  if (shards === undefined)
    throw new UsageError('--shards must be given', {
      hint: `Example: ${commandToType('declare-sharded-queue', ['plan', name], { vhost, shards: '3' })}`,
    });
  if (`${name}.`.startsWith('amq.')) throw new UsageError('names that begin with amq. are reserved for the server');
  if (header === '') throw new UsageError('--hash-header is empty');
  if (header !== undefined && property !== undefined)
    throw new UsageError('--hash-header and --hash-property cannot be used together');
  const given = flags.arguments === undefined ? {} : parseObjectArgument(flags.arguments, 'arguments');
  if ((given['x-queue-type'] ?? type) !== type)
    throw new UsageError(`--queue-type ${type} conflicts with x-queue-type ${given['x-queue-type']} in --arguments`);
  return runOptionsOf('declare-sharded-queue', flags, [name]);
}

/** Throws UsageError. */
export function deletionOptionsOf(flags: OperationFlags, [name = '']: readonly string[]): RunOptions {
  requireName(name);
  return runOptionsOf('delete-sharded-queue', flags, [name]);
}

function requireName(name: string): void {
  if (name === '')
    throw new UsageError('missing name of the sharded queue', {
      hint: 'Give NAME or plan NAME. For a run in progress: status, resume, abort',
    });
}

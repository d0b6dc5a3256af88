import { commandToType } from '../../advice.js';
import { type JsonCommandArgument, parseObjectArgument, printJson } from '../../api/json.js';
import type { ShardingKind } from '../../cluster/runs/run-kind.js';
import type { RunOptions } from '../../cluster/runs/run-options.js';
import { UsageError } from '../../errors.js';
import { parseNamedAction } from '../../runs/options/named-action.js';
import { defaultOperationFlags, type OperationFlags, runOptionsOf } from '../../runs/options/operation-flags.js';

/** Each of the two commands has a subset. */
interface ShardingFlags extends Pick<OperationFlags, 'state-timeout'> {
  readonly vhost: string;
  readonly shards?: number | undefined;
  readonly 'queue-type'?: string;
  readonly arguments?: JsonCommandArgument | undefined;
  readonly 'hash-header'?: string | undefined;
  readonly 'hash-property'?: string | undefined;
  readonly 'if-exists'?: boolean;
  readonly 'if-not-exists'?: boolean;
  readonly 'allow-message-loss'?: boolean;
}

/** Parses `NAME`, `plan NAME`, `status`, `history RUN` … Both this and the returned `options` throw UsageError. */
export function parseShardingInput(kind: ShardingKind, words: readonly string[], flags: ShardingFlags) {
  const { action, name, run } = parseNamedAction(words);
  const options = (): RunOptions => {
    if (!name)
      throw new UsageError('missing name of the sharded queue', {
        hint: 'Give NAME or plan NAME. For a run in progress: status, resume, abort',
      });
    const common = {
      ...defaultOperationFlags,
      'state-timeout': flags['state-timeout'],
      'allow-message-loss': flags['allow-message-loss'],
    };
    const conditional = flags['if-exists'] === true || flags['if-not-exists'] === true;
    const sharding = {
      vhost: flags.vhost,
      name,
      conditional,
      ...(kind === 'declare-sharded-queue' && declaration(name, flags)),
    };
    return { ...runOptionsOf(kind, common), sharding };
  };
  return { action, name, run, options };
}

function declaration(name: string, flags: ShardingFlags) {
  const { vhost, shards, 'queue-type': type, 'hash-header': header, 'hash-property': property } = flags;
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
  return {
    shards,
    queueArguments: printJson({ ...given, 'x-queue-type': type }),
    exchangeArguments: JSON.stringify({ 'hash-header': header, 'hash-property': property }),
  };
}

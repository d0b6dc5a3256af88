import { resolve } from 'node:path';
import { parseObjectArgument, printJson } from '../api/json.ts';
import { combined, definedFields } from './declare.ts';
import { anyJson, anyText, choice, count, type Given, limit, onOff, program, seconds } from './flag-kinds.ts';
import { type Hook, hookJson } from './shared.ts';

// The options of the operations on queues and virtual hosts.

/** Commands that start no run have --filter too, so `src/cli/flags/` declares it. */
type SharedMoveFlags = { readonly filter?: readonly string[] | undefined; readonly [other: string]: unknown };

export const moveMessagesOptions = {
  /** `to` is absent with --to-origin. */
  move: combined({
    flags: {
      to: anyText('the target queue, which must exist'),
      'to-origin': onOff('return each message to the queue in which it died or failed; needs AMQP'),
      limit: limit('move at most this many messages from the head of the queue; with --filter, this many matches'),
    },
    store: ({ vhost = '/', to, limit, ...shared }, [source = '']) => {
      const { filter }: SharedMoveFlags = shared;
      return { vhost, source, ...definedFields({ to, limit, filter: filter?.length ? filter : undefined }) };
    },
    json: { vhost: 'text', source: 'text', to: 'text', limit: 'integer', filter: 'texts' },
  }),
};

export const moveVhostOptions = {
  /** `from` and `to` are names in the config file. A source without an entry is `SOURCE`. */
  vhostMove: combined({
    flags: {
      to: anyText('the target: the name of a cluster in the config file', { helpValue: 'CLUSTER' }),
      'definitions-only': onOff(
        'for a rehearsal: copy the definitions, and leave the messages and clients where they are',
      ),
      'max-outage': seconds('abort after this much downtime; returning the messages then adds to the downtime', {
        least: 1,
      }),
    },
    store: ({ vhost = '/', to = '', 'definitions-only': only, 'max-outage': maxOutage }, [from = 'SOURCE']) => ({
      vhost,
      from,
      to,
      ...definedFields({ definitionsOnly: only || undefined, maxOutage }),
    }),
    json: { vhost: 'text', from: 'text', to: 'text', definitionsOnly: 'boolean', maxOutage: 'number' },
  }),
  hookSwitch: combined({
    flags: {
      'hook-switch': program(
        'program that points the applications at the target, which is still closed; VHOST, FROM and TO are set. With resume, it replaces the stored one',
      ),
    },
    store: (given) => switchHookOf(given['hook-switch']),
    json: hookJson,
  }),
};

/** Its path is absolute, because a resume may run in another directory. */
export function switchHookOf([path, ...words]: readonly string[] = []): Hook | undefined {
  return path ? { argv: [path.includes('/') ? resolve(path) : path, ...words], where: 'local' } : undefined;
}

/** The command line of a run on a sharded queue. */
export interface ShardingOptions {
  readonly vhost: string;
  readonly name: string;
  /** --if-exists or --if-not-exists. */
  readonly conditional: boolean;
  /** The remaining fields are for a declaration. */
  readonly shards?: number;
  /** JSON text, which keeps the types of numbers in the journal. */
  readonly queueArguments?: string;
  readonly exchangeArguments?: string;
}

const shardingJson = {
  vhost: 'text',
  name: 'text',
  queueArguments: 'text',
  exchangeArguments: 'text',
  conditional: 'boolean',
  shards: 'integer',
} as const;

/** Many commands have these flags, so `src/cli/flags/` declares them. */
type SharedShardingFlags = {
  readonly vhost?: string | undefined;
  readonly 'if-exists'?: boolean;
  readonly 'if-not-exists'?: boolean;
};

const shardedQueue = (given: SharedShardingFlags, [name = '']: readonly string[]): ShardingOptions => ({
  vhost: given.vhost ?? '/',
  name,
  conditional: given['if-exists'] === true || given['if-not-exists'] === true,
});

export const declareShardedQueueOptions = {
  sharding: combined({
    flags: {
      shards: count('number of shards; a higher number than before adds shards', { most: 256 }),
      'queue-type': choice('type of the shards', ['quorum', 'classic'], { default: 'quorum' }),
      arguments: anyJson('arguments of each shard, as JSON'),
      'hash-header': anyText('choose the shard by this header instead of the routing key'),
      'hash-property': choice('choose the shard by this property', ['message_id', 'correlation_id', 'timestamp']),
    },
    store: (given, names): ShardingOptions => ({
      ...shardedQueue(given, names),
      ...definedFields({ shards: given.shards }),
      queueArguments: printJson({
        ...(given.arguments && parseObjectArgument(given.arguments, 'arguments')),
        'x-queue-type': given['queue-type'],
      }),
      exchangeArguments: JSON.stringify({
        'hash-header': given['hash-header'],
        'hash-property': given['hash-property'],
      }),
    }),
    json: shardingJson,
  }),
};

export const deleteShardedQueueOptions = { sharding: combined({ flags: {}, store: shardedQueue, json: shardingJson }) };

const changeFlags = { 'queue-type': choice<string>('new type', ['classic', 'quorum']) };

/** Commands that start no run have --pattern, --set and --unset too, so `src/cli/flags/` declares them. */
export type GivenChange = Given<typeof changeFlags> & {
  readonly vhost?: string | undefined;
  readonly pattern?: RegExp | undefined;
  readonly set?: readonly (readonly [key: string, value: unknown])[];
  readonly unset?: readonly string[];
};

export const changeQueueOptions = {
  /** `set` is JSON text, which keeps large numbers exact. Absent in a run that takes up a change whose lock was removed. */
  change: {
    flags: changeFlags,
    store: (
      { vhost = '/', pattern, 'queue-type': queueType, set = [], unset = [] }: GivenChange,
      [name]: readonly string[],
    ) => ({
      vhost,
      ...definedFields({ name, pattern: pattern?.source, queueType }),
      set: printJson(Object.fromEntries(set)),
      unset,
    }),
  },
};

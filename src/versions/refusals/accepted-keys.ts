// The keys and values that the rules of refusals.ts accept. The versions come from the release tags of
// rabbitmq-server: the policy validators, `declare_args` of rabbit_amqqueue, and the capabilities of each queue type.

import { nearest } from '../../text/nearest.ts';
import type { FeatureRange } from '../capabilities.ts';

export interface ValueRule {
  readonly accepts: (value: unknown) => boolean;
  /** Completes "must be …". */
  readonly expected: string;
}

/** From `since` on, and before `until`. */
export interface VersionRange {
  readonly since?: string;
  readonly until?: string;
}

const isInteger = (value: unknown): boolean => Number.isInteger(value) || typeof value === 'bigint';
export const number: ValueRule = {
  accepts: (value) => typeof value === 'number' || typeof value === 'bigint' || value instanceof Number,
  expected: 'a number',
};
export const integer: ValueRule = { accepts: isInteger, expected: 'a whole number' };
const from = (least: number, most?: number): ValueRule => ({
  accepts: (value) => isInteger(value) && Number(value) >= least && (most === undefined || Number(value) <= most),
  expected: `a whole number ${most === undefined ? `of at least ${least}` : `from ${least} to ${most}`}`,
});
export const oneOf = (...values: readonly unknown[]): ValueRule => ({
  accepts: (value) => values.includes(value),
  expected: `one of ${values.join(', ')}`,
});
export const text: ValueRule = { accepts: (value) => typeof value === 'string', expected: 'a string' };
const name: ValueRule = {
  accepts: (value) => typeof value === 'string' && value !== '',
  expected: 'a string that is not empty',
};
export const boolean: ValueRule = { accepts: (value) => typeof value === 'boolean', expected: 'true or false' };
const age: ValueRule = {
  accepts: (value) => typeof value === 'string' && /^\d+[YMDhms]$/.test(value),
  expected: 'a number with the unit Y, M, D, h, m or s, such as "7D"',
};
const overflow = oneOf('drop-head', 'reject-publish', 'reject-publish-dlx');
const strategy = oneOf('at-most-once', 'at-least-once');
const locator = oneOf('client-local', 'balanced', 'random', 'least-leaders');
const always = '3.8.0';

const table = <Row>(rows: Readonly<Record<string, Row>>): ReadonlyMap<string, Row> => new Map(Object.entries(rows));

const [classic, quorum, stream, notStream] = [['classic'], ['quorum'], ['stream'], ['classic', 'quorum']];

export interface PolicyKey {
  readonly value?: ValueRule;
  readonly since?: string;
  /** The first version that accepts the key in an operator policy. */
  readonly operator?: string;
  /** The plugin that provides the key, without `rabbitmq_`. */
  readonly plugin?: string;
  /**
   * The queue types that support the key. The others ignore a whole policy that has it. Default: all, because the broker
   * lists only the keys that a type does not support (unsupported_policies of each type, 3.12.9 to 4.4.2).
   */
  readonly types?: readonly string[];
  /** It has an effect only on exchanges. */
  readonly ofExchanges?: true;
}

export const policyKeys = table<PolicyKey>({
  'alternate-exchange': { value: text, ofExchanges: true },
  'consumer-disconnected-timeout': { value: from(0), since: '4.3.0' },
  'consumer-timeout': { value: from(0), since: '3.12.0' },
  'dead-letter-exchange': { value: text, types: notStream },
  'dead-letter-routing-key': { value: text, types: notStream },
  'dead-letter-strategy': { value: strategy, since: '3.10.0', types: quorum },
  'delayed-retry-max': { value: from(1), since: '4.3.1', operator: '4.3.1' },
  'delayed-retry-min': { value: from(1), since: '4.3.1', operator: '4.3.1' },
  'delayed-retry-type': { value: oneOf('all', 'failed', 'returned', 'disabled'), since: '4.3.1', operator: '4.3.1' },
  'delivery-limit': { value: integer, operator: always, types: quorum },
  expires: { value: from(1), operator: always, types: notStream },
  'federation-upstream': { value: text, plugin: 'federation' },
  'federation-upstream-pattern': { value: text, plugin: 'federation' },
  'federation-upstream-set': { value: text, plugin: 'federation' },
  'ha-mode': { value: oneOf('all', 'exactly', 'nodes'), operator: '3.11.10', types: classic },
  'ha-params': { operator: '3.11.10', types: classic },
  'ha-promote-on-failure': { value: oneOf('always', 'when-synced'), types: classic },
  'ha-promote-on-shutdown': { value: oneOf('always', 'when-synced'), types: classic },
  'ha-sync-batch-size': { value: from(1) },
  'ha-sync-mode': { value: oneOf('automatic', 'manual'), operator: '3.11.15', types: classic },
  'initial-cluster-size': { value: from(0), since: '3.9.0', types: stream },
  'max-age': { value: age, since: '3.9.0', types: stream },
  'max-in-memory-bytes': { value: from(0), operator: always, types: quorum },
  'max-in-memory-length': { value: from(0), operator: always, types: quorum },
  'max-length': { value: from(0), operator: always, types: notStream },
  'max-length-bytes': { value: from(0), operator: always },
  'member-placement-tag': { value: name, since: '4.4.0', operator: '4.4.0' },
  'message-ttl': { value: from(0), operator: always, types: notStream },
  overflow: { value: overflow, operator: '3.12.7', types: notStream },
  'queue-leader-locator': { value: locator, since: '3.9.0' },
  'queue-master-locator': { operator: '4.0.0', types: classic },
  'queue-mode': { value: oneOf('default', 'lazy'), types: classic },
  'queue-version': { value: oneOf(1, 2), since: '3.10.0', operator: '3.11.24' },
  'routing-key': { value: text, plugin: 'sharding', ofExchanges: true },
  'shards-per-node': { plugin: 'sharding', ofExchanges: true },
  'stream-filter-size-bytes': { value: from(16, 255), since: '3.13.0' },
  'stream-max-segment-size-bytes': { value: from(0), since: '3.9.0', types: stream },
  'target-group-size': { value: from(1), since: '3.13.0', operator: '3.13.0', types: quorum },
});

/** Also for the spelling of an argument or of code: `x-message-ttl`, `max_length`, `messageTtl`, `ttl`. */
export function nearestPolicyKey(typed: string): string | undefined {
  const key = typed
    .replace(/(?<=[a-z])(?=[A-Z])|[_ .]/g, '-')
    .toLowerCase()
    .replace(/^x-/, '');
  const [only, another] = [...policyKeys.keys()].filter((known) => known.endsWith(`-${key}`));
  return policyKeys.has(key) ? key : ((another === undefined ? only : undefined) ?? nearest(key, policyKeys.keys()));
}

/** Versions outside the range do not check the value. Versions before it do not check the queue type either. */
export interface QueueArgument extends FeatureRange {
  readonly value?: ValueRule;
  /** The queue types that accept the argument; all by default. */
  readonly types?: readonly string[];
}

export const queueArguments = table<QueueArgument>({
  'x-dead-letter-exchange': { value: text, types: notStream },
  'x-dead-letter-routing-key': { value: text, types: notStream },
  'x-dead-letter-strategy': { value: strategy, types: quorum, since: '3.10.0' },
  'x-consumer-disconnected-timeout': { types: quorum, since: '4.3.0' },
  'x-consumer-timeout': { value: from(0), types: quorum, since: '4.3.2' },
  'x-delayed-retry-max': { types: quorum, since: '4.3.0' },
  'x-delayed-retry-min': { types: quorum, since: '4.3.0' },
  'x-delayed-retry-type': { types: quorum, since: '4.3.0' },
  'x-delivery-limit': { types: quorum },
  'x-expires': { value: from(1), types: notStream },
  'x-initial-cluster-size': { value: from(1), types: stream, since: '3.9.0' },
  'x-max-age': { value: age, types: stream, since: '3.9.0' },
  'x-max-in-memory-bytes': { value: from(0), types: quorum },
  'x-max-in-memory-length': { value: from(0), types: quorum },
  'x-max-length': { value: from(0), types: notStream },
  'x-max-length-bytes': { value: from(0) },
  'x-max-priority': { value: from(0, 255), types: classic },
  'x-member-placement-tag': { value: name, types: quorum, since: '4.4.0' },
  'x-message-ttl': { value: from(0), types: notStream },
  'x-overflow': { value: overflow, types: notStream },
  'x-queue-leader-locator': { value: locator, since: '3.9.0' },
  'x-queue-master-locator': { types: classic },
  'x-queue-mode': { value: oneOf('default', 'lazy'), types: classic, until: '4.3.0' },
  'x-queue-version': { value: oneOf(1, 2), types: classic, since: '3.10.0' },
  'x-quorum-initial-group-size': { value: from(0), types: quorum },
  'x-single-active-consumer': { types: notStream },
  'x-stream-filter-size-bytes': { value: from(0), types: stream, since: ['4.2.7', '4.3.1'] },
  'x-stream-initial-offset': { value: from(0), types: stream, since: '4.4.0' },
  'x-stream-max-segment-size-bytes': { value: from(0), types: stream, since: '3.9.0' },
});

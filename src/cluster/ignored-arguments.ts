import { isOneEditApart } from '../nearest.js';
import { declareQuorumCommand } from './mirroring.js';

/**
 * Returns warnings for queue arguments that the broker accepts but ignores: pre-3.0 mirroring arguments, and known
 * names with one wrong letter or without `x-`. Other unknown names may belong to a plugin or the user.
 */
export function ignoredArgumentWarnings(names: readonly string[]): readonly string[] {
  return names.flatMap((name) => {
    if (knownArguments.includes(name)) return [];
    if (name === 'x-ha-policy' || name === 'x-ha-policy-params')
      return [
        `Warning: the broker ignores ${name} since RabbitMQ 3.0. Use a quorum queue: ${declareQuorumCommand('NAME')}`,
      ];
    const suggestion = knownArguments.find((other) => other === `x-${name}` || isOneEditApart(other, name));
    return suggestion === undefined ? [] : [`Warning: the broker ignores ${name}. Did you mean ${suggestion}?`];
  });
}

/** rabbit_amqqueue declare_args, plus the queue types' own arguments (4.0.5). */
const knownArguments = [
  ...['x-expires', 'x-message-ttl', 'x-dead-letter-exchange', 'x-dead-letter-routing-key', 'x-dead-letter-strategy'],
  ...['x-max-length', 'x-max-length-bytes', 'x-max-in-memory-length', 'x-max-in-memory-bytes', 'x-max-priority'],
  ...['x-overflow', 'x-queue-mode', 'x-queue-version', 'x-single-active-consumer', 'x-queue-type', 'x-max-age'],
  ...['x-quorum-initial-group-size', 'x-initial-cluster-size', 'x-stream-max-segment-size-bytes'],
  ...['x-stream-filter-size-bytes', 'x-queue-leader-locator', 'x-queue-master-locator', 'x-delivery-limit'],
];

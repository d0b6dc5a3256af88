// The settings that RabbitMQ accepts for a queue, but does not put in force. Source: gather_policy_config of
// rabbit_quorum_queue (4.4.2).

import { hasFeature } from '../../versions/capabilities.ts';
import type { Settings } from '../quorum/settings.ts';

export interface Ignored {
  /** The value that is in force instead; null for none. */
  readonly value: string | null;
  /** A clause. */
  readonly reason: string;
}

/** `settings` has the winning value of each key, among arguments and policies. Undefined if `key` is in force. */
export function whyIgnored(key: string, settings: Settings, type: string, version: string): Ignored | undefined {
  const instead = (value: string | null, reason: string) => ({ value, reason });
  const lacks = (other: string) => settings[other] === undefined;
  if (key === 'consumer-timeout' && type !== 'quorum' && hasFeature(version, 'consumer_timeout_only_of_quorum'))
    return instead(null, 'from RabbitMQ 4.3 on, only quorum queues time out a consumer');
  if (/^dead-letter-(strategy|routing-key)$/.test(key) && lacks('dead-letter-exchange'))
    return instead(null, 'the queue has no dead-letter-exchange, so it drops dead letters');
  if (type !== 'quorum')
    return key.startsWith('delayed-retry-') ? instead(null, 'only quorum queues delay retries') : undefined;
  if (key === 'overflow' && settings[key] === 'reject-publish-dlx')
    return instead('drop-head', 'quorum queues do not support it, so a full queue drops its oldest messages');
  if (key === 'dead-letter-strategy' && settings[key] === 'at-least-once' && settings.overflow !== 'reject-publish')
    return instead('at-most-once', 'it needs overflow = reject-publish, so dead letters can be lost');
  if (
    key.startsWith('delayed-retry-') &&
    settings[key] !== 'disabled' &&
    ['type', 'min'].some((end) => lacks(`delayed-retry-${end}`))
  )
    return instead(null, 'a delayed retry needs both delayed-retry-type and delayed-retry-min');
  return undefined;
}

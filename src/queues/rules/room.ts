// How many messages a queue still takes, and what it does with the others.

import type { Queue } from '../../api/queues.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { typeOfQueue } from '../quorum/convert.ts';
import type { Settings } from '../quorum/settings.ts';
import { limitOf } from './policy.ts';

export interface LengthLimits {
  /** Infinity without a limit. */
  readonly maxLength: number;
  readonly maxBytes: number;
  readonly overflow: 'drop-head' | 'reject-publish' | 'reject-publish-dlx';
}

export interface Filling {
  /** Undefined if the queue does not answer. */
  readonly counts: { readonly messages: number } | undefined;
  /** From the statistics. */
  readonly sample: { readonly messages: number; readonly bytes: number } | undefined;
}

/** `policy` includes the keys of the operator policy. The limit of a stream is its retention, and does not count here. */
export function lengthLimitsOf(queue: Queue, policy: Settings, version: string): LengthLimits {
  const limit = (key: string) => {
    const value = limitOf(key, queue.arguments, policy);
    return value < Number.MAX_SAFE_INTEGER && typeOfQueue(queue) !== 'stream' ? value : Number.POSITIVE_INFINITY;
  };
  return {
    maxLength: limit('max-length'),
    maxBytes: limit('max-length-bytes'),
    overflow: overflowOf(queue, policy, version),
  };
}

/** The argument outranks a policy only on a classic queue. A quorum queue treats reject-publish-dlx as drop-head. */
function overflowOf(queue: Queue, policy: Settings, version: string): LengthLimits['overflow'] {
  const argument = queue.arguments?.['x-overflow'];
  if (typeOfQueue(queue) === 'quorum')
    return (policy.overflow ?? argument) === 'reject-publish' && hasFeature(version, 'quorum_overflow')
      ? 'reject-publish'
      : 'drop-head';
  const mode = argument ?? policy.overflow;
  return mode === 'reject-publish' || mode === 'reject-publish-dlx' ? mode : 'drop-head';
}

export const hasLimit = ({ maxLength, maxBytes }: LengthLimits): boolean =>
  Number.isFinite(Math.min(maxLength, maxBytes));

/** True if the queue neither drops nor dead-letters anything for its length: what does not fit stays with the sender. */
export const refusesExcess = (limits: LengthLimits): boolean =>
  !hasLimit(limits) || limits.overflow === 'reject-publish';

/** Says whether a queue can drop messages that move into it. `policy` includes the keys of the `operator` policy. */
export function overflowInMove(
  queue: Queue,
  policy: Settings,
  operator: Settings,
  version: string,
): 'safe' | 'needs policy' | 'drops' {
  if (refusesExcess(lengthLimitsOf(queue, policy, version))) return 'safe';
  const withPolicy = overflowOf(queue, { overflow: operator.overflow ?? 'reject-publish' }, version);
  return withPolicy === 'reject-publish' ? 'needs policy' : 'drops';
}

/** Returns the bytes of the queue's bodies, or undefined if the statistics do not show them yet. */
export function bytesIn({ counts, sample }: Filling): number | undefined {
  if (counts?.messages === 0) return 0;
  if (counts === undefined || !sample?.messages) return undefined;
  return Math.ceil(sample.bytes * Math.max(1, counts.messages / sample.messages));
}

/** Returns how many more messages of this size the queue takes. Undefined if a count or size that matters is unknown. */
export function roomIn(queue: LengthLimits & Filling, meanBytes: number | undefined): number | undefined {
  if (queue.counts === undefined) return undefined;
  const byLength = Math.max(0, queue.maxLength - queue.counts.messages);
  if (!Number.isFinite(queue.maxBytes)) return byLength;
  const used = bytesIn(queue);
  if (used === undefined || meanBytes === undefined) return undefined;
  return Math.min(byLength, Math.max(0, Math.floor((queue.maxBytes - used) / meanBytes)));
}

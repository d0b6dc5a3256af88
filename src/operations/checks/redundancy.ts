import { replicaAdvice } from '../health/replica-commands.js';
import { type Change, withoutSpare } from '../membership/afterwards.js';
import { copiesIn, titleOf } from '../membership/replicas.js';
import { type Check, type Finding, findings, listed } from './check.js';

/**
 * Warns about quorum queues and streams that cannot lose another replica after a member leaves, and advises a fix.
 * Never a blocker.
 */
export const redundancy =
  (node: string, change: Change): Check =>
  ({ queues }) => {
    const without = withoutSpare(copiesIn(queues ?? []), change);
    const fine = 'every quorum queue and stream can lose a replica afterwards';
    if (without.length === 0) return findings('redundancy', [], fine, queues !== undefined);
    const message = `these have no majority to spare afterwards: ${listed(without.map(titleOf))}`;
    const found: Finding = {
      level: 'warning',
      node,
      message: [message, ...replicaAdvice(without, change.after)].join('\n'),
    };
    return findings('redundancy', [found], fine);
  };

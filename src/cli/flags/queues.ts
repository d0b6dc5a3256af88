import { DataError, UsageError } from '../../errors.js';
import { option } from './input.js';

/** `promotable` becomes a voter once it has caught up; `non_voter` never does. */
const memberships = ['promotable', 'voter', 'non_voter'];

/** The role of a new quorum queue member. Needs 4.0, so it matters whether the user gave the option. */
export const membership = option(`role of the new member: ${memberships.join(', ')}; default promotable`);

/** Validates the strategy that selects the queues to grow. Throws UsageError. */
export function checkStrategy(word: string): void {
  if (word !== 'all' && word !== 'even') throw new UsageError(`strategy '${word}' is not recognised.`);
}

/** Throws UsageError for an unknown membership. */
export function checkMembership(word: string | undefined): void {
  if (word === undefined || memberships.some((each) => each === word)) return;
  throw new UsageError(`voter status '${word}' is not recognised.`);
}

/** A virtual host option shared by two commands. */
export const defaultQueueType = option('queue type to use if a client specifies none: quorum, classic, stream');

/** Throws DataError for an unknown queue type, like rabbitmqctl 4.3.6 (`core/virtual_hosts.ex`). */
export function checkQueueType(word: string | undefined): void {
  if (word === undefined || ['quorum', 'stream', 'classic'].includes(word)) return;
  throw new DataError(`Default queue type must be one of: quorum, stream, classic. Provided: ${word || 'nothing'}`);
}

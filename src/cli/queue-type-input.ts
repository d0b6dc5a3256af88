import { DataError } from '../errors.js';
import { option } from './input.js';

/** A virtual host option shared by two commands. */
export const defaultQueueType = option('queue type to use if a client specifies none: quorum, classic, stream');

/** Throws DataError for an unknown queue type, like rabbitmqctl 4.3.6 (`core/virtual_hosts.ex`). */
export function checkQueueType(word: string | undefined): void {
  if (word === undefined || ['quorum', 'stream', 'classic'].includes(word)) return;
  throw new DataError(`Default queue type must be one of: quorum, stream, classic. Provided: ${word || 'nothing'}`);
}

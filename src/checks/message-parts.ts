import type { Queue } from '../api/queues.js';
import type { CliError } from '../errors.js';

/** Lists the first five names and counts the rest. */
export const joinNames = (names: readonly string[]): string =>
  names.slice(0, 5).join(', ') + (names.length > 5 ? ` and ${names.length - 5} more` : '');

/** Returns `orders in /shop`, or just the name if the virtual host is the default or absent. */
export const queueName = (vhost: string | undefined, name: string | undefined): string =>
  vhost === undefined || vhost === '' || vhost === '/' ? `${name}` : `${name} in ${vhost}`;

/** Returns an error's message and hint. */
export const errorWithHint = ({ message, hint }: CliError): string =>
  hint === undefined ? message : `${message}\n${hint}`;

/** Returns the display names of queues. */
export const queueNames = (queues: readonly Pick<Queue, 'name' | 'vhost'>[]): readonly string[] =>
  queues.map(({ vhost, name }) => queueName(vhost, name));

import { asRootScript, runScript } from './as-root.js';
import { becomeRabbitmq } from './become-rabbitmq.js';
import type { Host, Output, RunOptions } from './host.js';
import { quoteWord } from './quote.js';

/**
 * Runs a program as the user rabbitmq. Use it for all writes to directories which that user can write to: root would
 * follow symlinks planted there, and could overwrite or hand over any file. Needs no sudo if the login user is
 * rabbitmq. Throws the errors of `runAsRoot`.
 */
export const runAsRabbitmq = (host: Host, argv: readonly string[], options: RunOptions = {}): Promise<Output> =>
  runScript(host, asRabbitmqScript, argv, options);

/**
 * Wraps part of a root script to run as rabbitmq (see `runAsRabbitmq`). The part gets the same arguments and returns an
 * exit code.
 */
export const wrapAsRabbitmq = (part: string): string =>
  `(${becomeRabbitmq}become_rabbitmq sh -c ${quoteWord(part)} rabbitctl "$@")`;

export const asRabbitmqScript = `
[ "$(id -un)" = rabbitmq ] && cd / && exec "$@"
set -- sh -c ${quoteWord(`${becomeRabbitmq}become_rabbitmq "$@"`)} rabbitctl "$@"
${asRootScript}`;

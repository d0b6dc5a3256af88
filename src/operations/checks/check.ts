import type { CliError } from '../../errors.js';
import type { RunOptions } from '../run-options.js';
import type { Survey } from '../survey.js';
import type { Verdict } from '../verdict.js';

/** A read-only check of one condition, mostly based on the survey. Throws only if a query to the cluster fails. */
export type Check = (survey: Survey, options: RunOptions) => readonly Verdict[] | Promise<readonly Verdict[]>;

export type Finding = Omit<Verdict, 'check'>;

/** Converts a check's findings to verdicts. Without findings, reports ok only if `seenAll` is true. */
export function findings(check: string, found: readonly Finding[], fine: string, seenAll = true): readonly Verdict[] {
  if (found.length > 0) return found.map((verdict) => ({ check, ...verdict }));
  return seenAll ? [{ check, level: 'ok', message: fine }] : [];
}

/** Lists the first five names and counts the rest. */
export const listed = (names: readonly string[]): string =>
  names.slice(0, 5).join(', ') + (names.length > 5 ? ` and ${names.length - 5} more` : '');

/** Returns `orders in /shop`, or just the name if the virtual host is the default or absent. */
export const queueName = (vhost: string | undefined, name: string | undefined): string =>
  vhost === undefined || vhost === '' || vhost === '/' ? `${name}` : `${name} in ${vhost}`;

/** Returns an error's message and hint. */
export const inWords = ({ message, hint }: CliError): string => (hint === undefined ? message : `${message}\n${hint}`);

/** Returns blockers for cluster-wide data that the survey could not fetch, which prevents its check. */
export const notHad = ({ problems }: Survey, what: 'flags' | 'queues'): readonly Finding[] =>
  problems
    .filter((problem) => problem.what === what)
    .map(({ error }) => ({ level: 'blocker', message: `could not be checked: ${inWords(error)}` }));

// The text of a large plan has totals and the largest few. Its JSON has everything.

import { joinNames } from '../../../checks/finding.ts';
import { type Verdict, withAdvice } from '../../../checks/preflight/verdict.ts';
import { counted } from '../../../format/prose.ts';
import { andMore } from '../../../text/first-few.ts';
import type { Backlog } from './speed.ts';

/** The most items that a list in the text has. */
export const mostListed = 20;

/** Returns the lines of the first items, and the number of the others. */
export function firstLines<T>(
  items: readonly T[],
  linesOf: (item: T) => string | readonly string[],
  most = mostListed,
): readonly string[] {
  return [...items.slice(0, most).flatMap(linesOf), ...andMore(items.length - most)];
}

/** An unknown backlog may be the largest. */
export function largestFirst<T extends Backlog>(items: readonly T[]): readonly T[] {
  const length = ({ messages }: T) => messages ?? Number.MAX_SAFE_INTEGER;
  return items.toSorted((one, other) => length(other) - length(one));
}

/** Shows a warning that many virtual hosts share for the first of them. Every blocker stays. */
export function foldWarnings(verdicts: readonly Verdict[]): readonly Verdict[] {
  const groups = new Map<unknown, { readonly first: Verdict; readonly others: string[] }>();
  for (const verdict of verdicts) {
    const { check, level, vhost = '', summary } = verdict;
    const key = level === 'warning' && vhost && summary ? `${check} ${summary}` : verdict;
    if (groups.get(key)?.others.push(vhost) === undefined) groups.set(key, { first: verdict, others: [] });
  }
  return [...groups.values()].map(({ first, others }) => {
    const also = `This also applies in ${counted(others.length, 'other virtual host')}: ${joinNames(others)}`;
    return others.length === 0 ? first : withAdvice(first, also);
  });
}

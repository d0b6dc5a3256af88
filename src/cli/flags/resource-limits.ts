import { DataError, UsageError } from '../../errors.js';

/** True for an integer with an optional unit. Units vary by version, so only those unknown to all versions are rejected. */
export const isAmount = (word: string): boolean => /^[+-]?\d+(?:[kmgtp]?i?b?)$/i.test(word);

/** Parses an integer or float as Elixir does; otherwise returns NaN. */
export const parseFraction = (word: string): number =>
  /^[+-]?\d+(?:\.\d+)?(?:e[+-]?\d+)?$/i.test(word) ? Number(word) : Number.NaN;

/** Throws UsageError if the argument is missing. */
export function requireArgument(word: string | undefined, name: string): string {
  if (word === undefined) throw new UsageError(`not enough arguments: ${name} is missing`);
  return word;
}

/** Throws DataError, because rabbitmqctl exits with 65. */
export function throwBadArgument(problem: string): never {
  throw new DataError(`Bad argument: ${problem}`);
}

import { UsageError } from '../errors.ts';
import { parseSize } from '../text/quantities.ts';
import { parseNamePattern } from './name-pattern.ts';

/** One --filter: of a list, whose fields are its columns, or of messages. */
export interface Condition {
  readonly field: string;
  readonly operator: string;
  readonly operand: string;
  /** The operand of `~`. */
  readonly pattern: RegExp | undefined;
  /** Takes a value minus the operand. NaN meets only `!=`. */
  readonly holds: (difference: number) => boolean;
}

/** Parses `messages>1000`. The UsageError for other text calls a field by the `noun`, and shows the `example`. */
export function parseCondition(text: string, noun: 'column' | 'field', example: string): Condition {
  const [, field = '', operator = '', operand = ''] =
    /^\s*([^\s=!<>~]+)\s*(==?|!=|>=?|<=?|~)\s*(.*?)\s*$/s.exec(text) ?? [];
  if (field === '')
    throw new UsageError(`--filter takes a ${noun}, one of = != > >= < <= ~ and a value, not "${text}"`, {
      hint: `Example: --filter '${example}'. Use quotes, or the shell treats > as a redirection.`,
    });
  const pattern =
    operator === '~'
      ? parseNamePattern(operand, `--filter: "${operand}" is not a valid regular expression`)
      : undefined;
  return { field, operator, operand, pattern, holds: comparisons[operator] ?? (() => false) };
}

/** NaN unless the operand is a number or a size. A size needs its B, because 5m could be minutes. */
export const operandNumber = (operand: string): number =>
  operand === '' ? Number.NaN : ((/b$/i.test(operand) ? parseSize(operand) : undefined) ?? Number(operand));

const comparisons: Readonly<Record<string, Condition['holds']>> = {
  '=': (difference) => difference === 0,
  '==': (difference) => difference === 0,
  '!=': (difference) => difference !== 0,
  '>': (difference) => difference > 0,
  '>=': (difference) => difference >= 0,
  '<': (difference) => difference < 0,
  '<=': (difference) => difference <= 0,
};

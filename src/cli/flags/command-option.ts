import { UsageError } from '../../errors.ts';
import { type OptionFlag, parsedOption } from './input.ts';

/** A program and its arguments: a JSON array of strings, or space-separated with ' or " quoting. No shell is used. */
export const commandOption = (description: string): OptionFlag<readonly string[] | undefined> =>
  parsedOption(description, parseCommand);

function parseCommand(text: string, name: string): readonly string[] {
  const invalid = (why: string) =>
    new UsageError(`--${name}: ${why}`, {
      hint: 'Specify a program and its arguments: \'/opt/check node\' or \'["/opt/check","node"]\'.',
    });
  if (text.trimStart().startsWith('[')) {
    let parsed: unknown;
    try {
      parsed = JSON.parse(text);
    } catch {
      throw invalid('not a valid JSON array');
    }
    if (Array.isArray(parsed) && parsed.length > 0 && parsed.every((word) => typeof word === 'string'))
      return parsed as string[];
    throw invalid('expected a non-empty array of strings');
  }
  const wordPattern = /(?:[^\s'"]+|'[^']*'|"[^"]*")+/g;
  if (text.replaceAll(wordPattern, '').trim() !== '') throw invalid('a quote is not closed');
  const words = [...text.matchAll(wordPattern)].map(([word]) => word.replaceAll(/'([^']*)'|"([^"]*)"/g, '$1$2'));
  if (words.length === 0) throw invalid('no program specified');
  return words;
}

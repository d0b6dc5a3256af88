import { Dictionary, type Term, Tuple } from './term.js';

/**
 * Converts charlists, including nested strings and lists, to strings like the JSON formatter of 4.3 (rabbitmq_cli
 * `core/json.ex`). Lists of one or two numbers above 255, such as ports, stay numbers.
 */
export function charlistsAsText(term: Term): Term {
  if (term instanceof Tuple) return new Tuple(...term.items.map(charlistsAsText));
  if (term instanceof Dictionary)
    return new Dictionary(term.entries.map(([key, value]) => [charlistsAsText(key), charlistsAsText(value)]));
  if (!Array.isArray(term) || term.length === 0) return term;
  const items = term as readonly Term[];
  // A list that starts with a string is a list of strings.
  if (typeof items[0] === 'string' || arePorts(items)) return items.map(charlistsAsText);
  return charlistText(items) ?? items.map(charlistsAsText);
}

const arePorts = (items: readonly Term[]): boolean =>
  items.length <= 2 && items.every((item) => typeof item === 'number' && item > 255);

function charlistText(items: readonly Term[]): string | undefined {
  let text = '';
  for (const item of items) {
    const part =
      typeof item === 'number' ? codePointText(item) : typeof item === 'string' ? item : nestedCharlistText(item);
    if (part === undefined) return undefined;
    text += part;
  }
  return text;
}

const nestedCharlistText = (item: Term): string | undefined => (Array.isArray(item) ? charlistText(item) : undefined);

/** Excludes UTF-16 surrogates, which are not characters. */
const codePointText = (code: number): string | undefined =>
  Number.isInteger(code) && code >= 0 && code <= 0x10ffff && (code < 0xd800 || code > 0xdfff)
    ? String.fromCodePoint(code)
    : undefined;

import { DataError } from '../errors.js';
import { parseErlang } from '../format/erlang-parse.js';
import { printErlang } from '../format/erlang-text.js';
import { Atom, type Term, Tuple } from '../format/term.js';

/** Parses an Erlang term. Throws DataError if it is invalid. */
export function parseTermArgument(text: string): Term {
  try {
    return parseErlang(text);
  } catch (error) {
    throw new DataError(`${text} is not a valid Erlang term`, { cause: error });
  }
}

/** Extracts the Base64 from `{encrypted,<<"…">>}` or rabbitmq.conf's `encrypted:…`. Throws DataError for anything else. */
export function extractCiphertext(text: string): string {
  if (text.startsWith('encrypted:')) return text.slice('encrypted:'.length);
  const term = parseTermArgument(text);
  const [tag, encrypted] = term instanceof Tuple ? term.items : [new Atom('encrypted'), term];
  const bytes = Array.isArray(encrypted) ? String.fromCharCode(...(encrypted as number[])) : encrypted;
  if (tag instanceof Atom && tag.name === 'encrypted' && typeof bytes === 'string')
    return bytes.replace(/^encrypted:/, '');
  throw new DataError(`${text} is not an encrypted value`, { hint: 'Expected {encrypted,<<"…">>} or encrypted:….' });
}

/** Returns a binary unchanged and other terms in Erlang syntax. Character lists are quoted, as seen on 4.0.5 and 4.3.6. */
export const formatPlaintext = (term: Term): string =>
  typeof term === 'string' ? term : printErlang(term, { otp: 27 });

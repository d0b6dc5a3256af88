/** The word at the cursor, raw and unquoted. */
export interface TypedWord {
  readonly text: string;
  readonly raw: string;
  /** The quote that is open at the cursor, and its offset in `text`. */
  readonly quote?: { readonly sign: '"' | "'"; readonly before: number };
}

export interface TypedLine {
  readonly words: readonly string[];
  readonly current: TypedWord;
}

/** Splits a command line up to the cursor as bash does: handles quotes and backslashes, but no expansions. */
export function splitBashLine(line: string): TypedLine {
  const words: string[] = [];
  let at = 0;
  for (;;) {
    while (/\s/.test(line[at] ?? '')) at++;
    const { end, ...word } = readWord(line, at);
    if (end >= line.length) return { words, current: word };
    words.push(word.text);
    at = end;
  }
}

/** Unquotes a single word from any of the shells. */
export const unquoteWord = (raw: string): string => readWord(raw, 0, true).text;

function readWord(line: string, start: number, whole = false): TypedWord & { readonly end: number } {
  let text = '';
  let quote: TypedWord['quote'];
  let at = start;
  for (; at < line.length; at++) {
    const character = line[at] ?? '';
    if (quote === undefined && !whole && /\s/.test(character)) break;
    if (quote === undefined && (character === '"' || character === "'"))
      quote = { sign: character, before: text.length };
    else if (character === quote?.sign) quote = undefined;
    else if (character === '\\' && isEscapable(quote?.sign, line[at + 1])) text += line[++at] ?? '';
    else text += character;
  }
  return { text, raw: line.slice(start, at), end: at, ...(quote !== undefined && { quote }) };
}

/** In double quotes, a backslash is literal except before these characters. */
function isEscapable(quote: string | undefined, next: string | undefined): boolean {
  if (quote === "'") return false;
  return quote === undefined || (next !== undefined && '"\\$`'.includes(next));
}

import type { CommandTable } from '../parsing/command-table.ts';
import type { CliProcess } from '../process/process.ts';
import { type Candidate, type Candidates, inheritedArguments } from './candidates.ts';
import { complete } from './complete.ts';

/**
 * Implements `rabbitctl __complete SHELL …`, which the `completion` scripts call on each TAB. Prints one candidate per
 * line, and `:files` or `:directories` if the shell should complete paths.
 * bash passes the line up to the cursor and $COMP_WORDBREAKS. Other shells pass the current word prefixed with `=`,
 * then the preceding words. Without arguments, uses those from `refreshInBackground`.
 * An error is one line on stderr, which the scripts discard to keep the prompt clean.
 */
export async function runCompletion(words: readonly string[], table: CommandTable, proc: CliProcess): Promise<number> {
  try {
    const [shell, first = '', ...rest] = words.length > 0 ? words : inheritedArguments(proc.env);
    const text = await buildReply(shell, first, rest, table, proc);
    // Wait for the write: the process exits right afterwards.
    await new Promise((resolve) => proc.stdout.write(text, resolve));
    return 0;
  } catch (error) {
    proc.stderr.write(`no completion: ${error instanceof Error ? error.message : error}\n`);
    return 1;
  }
}

async function buildReply(
  shell: string | undefined,
  first: string,
  rest: readonly string[],
  table: CommandTable,
  proc: CliProcess,
): Promise<string> {
  if (shell === 'bash') {
    const { words, current } = splitBashLine(first);
    return bashReply(await complete(words.slice(1), current.text, table, proc), current, rest[0] ?? '');
  }
  const current = first.slice(1);
  if (shell === 'zsh') return zshReply(await complete(rest, current, table, proc));
  // The PowerShell script has already removed the quotes.
  return plainReply(await complete(rest, shell === 'fish' ? unquoteWord(current) : current, table, proc));
}

/**
 * Formats candidates for bash, in the typed word's quoting style. Drops the prefix that readline treats as an earlier
 * word (up to one of `breaks`).
 */
function bashReply({ found, files }: Candidates, current: TypedWord, breaks: string): string {
  const { quote } = current;
  if (quote !== undefined) {
    return formatReply(
      found.map(({ word }) => quotedFor[quote.sign](word.slice(quote.before))),
      files,
    );
  }
  const kept = keptByReadline(current.raw, breaks);
  const answers = found.map(({ word }) => escapeForBash(word));
  return formatReply(
    answers.map((answer) => (answer.startsWith(kept) ? answer.slice(kept.length) : answer)),
    files,
  );
}

/** Formats candidates as `word:description` for zsh's _describe, which does its own quoting. */
const zshReply = ({ found, files }: Candidates): string =>
  formatReply(
    found.map(({ word, description }) => {
      const safe = word.replace(/[\\:]/g, '\\$&');
      return description === undefined ? safe : `${safe}:${description}`;
    }),
    files,
  );

/** Formats candidates as word, tab, description for fish and PowerShell, which do their own quoting. */
const plainReply = ({ found, files }: Candidates): string => formatReply(found.map(withTab), files);

const withTab = ({ word, description }: Candidate): string =>
  description === undefined ? word : `${word}\t${description}`;

function formatReply(answers: readonly string[], files: Candidates['files']): string {
  const all = files === undefined ? answers : [...answers, `:${files}`];
  return all.map((line) => `${line}\n`).join('');
}

const quotedFor = {
  '"': (word: string): string => word.replace(/["\\$`]/g, '\\$&'),
  "'": (word: string): string => word.replaceAll("'", "'\\''"),
} as const;

/** Escapes characters that are special to bash. An empty string and the `=` after an option stay unchanged. */
const escapeForBash = (word: string): string => word.replace(/[^\p{L}\p{N}_@%+=:,./^-]/gu, '\\$&');

function keptByReadline(raw: string, breaks: string): string {
  for (let at = raw.length - 1; at >= 0; at--) {
    const character = raw[at] ?? '';
    // readline keeps @ as part of the word, because it may start a host name.
    if (breaks.includes(character) && raw[at - 1] !== '\\') return raw.slice(0, character === '@' ? at : at + 1);
  }
  return '';
}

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
const unquoteWord = (raw: string): string => readWord(raw, 0, true).text;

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

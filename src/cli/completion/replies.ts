import type { Candidate, Candidates } from './candidates.js';
import type { TypedWord } from './shell-words.js';

/**
 * Formats candidates for bash, in the typed word's quoting style. Drops the prefix that readline treats as an earlier
 * word (up to one of `breaks`).
 */
export function bashReply({ found, files }: Candidates, current: TypedWord, breaks: string): string {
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
export const zshReply = ({ found, files }: Candidates): string =>
  formatReply(
    found.map(({ word, description }) => {
      const safe = word.replace(/[\\:]/g, '\\$&');
      return description === undefined ? safe : `${safe}:${description}`;
    }),
    files,
  );

/** Formats candidates as word, tab, description for fish and PowerShell, which do their own quoting. */
export const plainReply = ({ found, files }: Candidates): string => formatReply(found.map(withTab), files);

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

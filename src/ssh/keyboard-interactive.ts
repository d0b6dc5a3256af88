import { visibleLines } from '../format/visible.js';
import type { ResolvedHost } from './ssh-config.js';

/** A server's prompts and accompanying text. */
export interface ServerPrompts {
  readonly name: string;
  readonly instructions: string;
  readonly prompts: readonly { readonly prompt: string }[];
}

/**
 * Shows the server's prompts to the user in order. Accompanying text ("open this page to sign in") goes into the same
 * `ask` call as the first prompt, so that prompts of other hosts cannot come between them.
 */
export async function answerPrompts(
  { name, instructions, prompts }: ServerPrompts,
  host: ResolvedHost,
  ask: (prompt: string) => Promise<string>,
): Promise<string[]> {
  const introduction = [name, instructions].map(escapeServerText).filter((text) => text.trim() !== '');
  const answers: string[] = [];
  for (const [index, { prompt }] of prompts.entries()) {
    const before = index === 0 ? introduction.map((text) => `${text.trimEnd()}\n`).join('') : '';
    answers.push(await ask(`${before}(${loginName(host)}) ${escapeServerText(prompt)}`));
  }
  return answers;
}

/** Returns `user@host` as in ssh's prompts, so that the user knows which host is asking. */
export function loginName({ user, hostKeyAlias, hostname }: ResolvedHost): string {
  return `${user}@${hostKeyAlias ?? hostname}`;
}

/** Escapes control characters: before the login, the server must not write arbitrary text to the terminal. */
function escapeServerText(text: string): string {
  return visibleLines(text.replaceAll('\r\n', '\n'));
}

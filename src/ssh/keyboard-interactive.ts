import { visibleLines } from '../format/visible.js';
import type { ResolvedHost } from './ssh-config.js';

/** A server's prompts and accompanying text. */
export interface Questions {
  readonly name: string;
  readonly instructions: string;
  readonly prompts: readonly { readonly prompt: string }[];
}

/**
 * Shows the server's prompts to the user in order. Accompanying text ("open this page to sign in") goes into the same
 * `ask` call as the first prompt, so that prompts of other hosts cannot come between them.
 */
export async function answersTo(
  { name, instructions, prompts }: Questions,
  host: ResolvedHost,
  ask: (prompt: string) => Promise<string>,
): Promise<string[]> {
  const beside = [name, instructions].map(harmless).filter((text) => text.trim() !== '');
  const given: string[] = [];
  for (const [index, { prompt }] of prompts.entries()) {
    const before = index === 0 ? beside.map((text) => `${text.trimEnd()}\n`).join('') : '';
    given.push(await ask(`${before}(${loginName(host)}) ${harmless(prompt)}`));
  }
  return given;
}

/** Returns `user@host` as in ssh's prompts, so that the user knows which host is asking. */
export function loginName({ user, hostKeyAlias, hostname }: ResolvedHost): string {
  return `${user}@${hostKeyAlias ?? hostname}`;
}

/** Escapes control characters: before the login, the server must not write arbitrary text to the terminal. */
function harmless(text: string): string {
  return visibleLines(text.replaceAll('\r\n', '\n'));
}

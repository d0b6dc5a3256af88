import type { Outside } from '../outside.js';
import type { TableOfCommands } from '../table-of-commands.js';
import { handedOver } from './ask-later.js';
import { complete } from './complete.js';
import { bashReply, plainReply, zshReply } from './replies.js';
import { bashLine, unquoted } from './shell-words.js';

/**
 * Implements `rabbitctl __complete SHELL …`, which the `completion` scripts call on each TAB. Prints one candidate per
 * line, and `:files` or `:directories` if the shell should complete paths.
 * bash passes the line up to the cursor and $COMP_WORDBREAKS. Other shells pass the current word prefixed with `=`,
 * then the preceding words. Without arguments, uses those from `askLater`.
 * An error is one line on stderr, which the scripts discard to keep the prompt clean.
 */
export async function runCompletion(
  words: readonly string[],
  table: TableOfCommands,
  outside: Outside,
): Promise<number> {
  try {
    const [shell, first = '', ...rest] = words.length > 0 ? words : handedOver(outside.env);
    const text = await reply(shell, first, rest, table, outside);
    // Wait for the write: the process exits right afterwards.
    await new Promise((resolve) => outside.stdout.write(text, resolve));
    return 0;
  } catch (error) {
    outside.stderr.write(`no completion: ${error instanceof Error ? error.message : error}\n`);
    return 1;
  }
}

async function reply(
  shell: string | undefined,
  first: string,
  rest: readonly string[],
  table: TableOfCommands,
  outside: Outside,
): Promise<string> {
  if (shell === 'bash') {
    const { words, current } = bashLine(first);
    return bashReply(await complete(words.slice(1), current.text, table, outside), current, rest[0] ?? '');
  }
  const current = first.slice(1);
  if (shell === 'zsh') return zshReply(await complete(rest, current, table, outside));
  // The PowerShell script has already removed the quotes.
  return plainReply(await complete(rest, shell === 'fish' ? unquoted(current) : current, table, outside));
}

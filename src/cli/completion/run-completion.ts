import type { CliProcess } from '../outside.js';
import type { CommandTable } from '../table-of-commands.js';
import { inheritedArguments } from './ask-later.js';
import { complete } from './complete.js';
import { bashReply, plainReply, zshReply } from './replies.js';
import { splitBashLine, unquoteWord } from './shell-words.js';

/**
 * Implements `rabbitctl __complete SHELL …`, which the `completion` scripts call on each TAB. Prints one candidate per
 * line, and `:files` or `:directories` if the shell should complete paths.
 * bash passes the line up to the cursor and $COMP_WORDBREAKS. Other shells pass the current word prefixed with `=`,
 * then the preceding words. Without arguments, uses those from `askLater`.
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

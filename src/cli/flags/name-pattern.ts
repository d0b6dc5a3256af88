// Regular expressions that select objects by name, and the shell wildcards that people type instead.

import { UsageError } from '../../errors.js';
import { commandHere } from '../../text/advice.js';

/** Throws UsageError with the reason. `problem` is the message of that error. */
export function parseNamePattern(text: string, problem: string): RegExp {
  // Unicode mode refuses needless escapes such as \-, which the broker and grep accept.
  const source = text.replace(/\\(.)/gs, (whole, character: string) =>
    /[-_ !"#%&',:;<=>@`~]/.test(character) ? `\\x${character.charCodeAt(0).toString(16)}` : whole,
  );
  try {
    return new RegExp(source, 'u');
  } catch (cause) {
    const reason = `${(cause as Error).message.split(': ').at(-1)}.`;
    throw new UsageError(problem, { hint: [reason, wildcardAdvice(text)].filter(Boolean).join(' '), cause });
  }
}

/** Gives the regular expression for text that looks like a shell wildcard, such as `test-*`. Otherwise undefined. */
export function wildcardAdvice(text: string): string | undefined {
  if (!/^[^\\^$()[\]{}|+?]*$/.test(text) || !/(^|[^.])\*/.test(text)) return undefined;
  const pattern = `^${text.replaceAll('.', '[.]').replace(/\*+/g, '.*')}$`;
  return `For the wildcard ${text}, write ${commandHere([pattern])}`;
}

// Regular expressions that select objects by name, and the shell wildcards that people type instead.

import { UsageError } from '../errors.ts';
import { commandHere } from '../text/advice.ts';
import { joinFirst } from '../text/first-few.ts';
import { visible } from './visible.ts';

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
  const pattern = wildcardAsPattern(text);
  return pattern && `For the wildcard ${text}, write ${commandHere([pattern])}`;
}

/** Throws UsageError if the pattern looks like a wildcard, and has selected names that the wildcard would not. */
export function refuseMistakenWildcard({ source }: RegExp, selected: readonly string[]): void {
  const meant = new RegExp(wildcardAsPattern(source) ?? '', 's');
  const others = selected.filter((name) => !meant.test(name)).map((name) => visible(JSON.stringify(name)));
  if (others.length === 0) return;
  throw new UsageError(`--pattern is a regular expression, so ${source} also selects ${joinFirst(others, 3)}`, {
    hint: `Nothing was changed. ${wildcardAdvice(source)}`,
  });
}

function wildcardAsPattern(text: string): string | undefined {
  if (!/^[^\\^$()[\]{}|+?]*$/.test(text) || !/(^|[^.])\*/.test(text)) return undefined;
  return `^${text.replaceAll('.', '[.]').replace(/\*+/g, '.*')}$`;
}

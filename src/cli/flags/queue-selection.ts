import { droppableFeatures } from '../../cluster/definitions/quorum/settings.js';
import { UsageError } from '../../errors.js';
import { option, parsedOption, rabbitctlOnly } from './input.js';

/** An option that takes some of `choices`, separated by commas. */
export const someOf = <T extends string>(description: string, choices: readonly T[]) =>
  rabbitctlOnly(
    parsedOption(
      `${description}, separated by commas: ${choices.join(', ')}`,
      (words, name): readonly T[] =>
        words.split(',').map((word) => {
          const found = choices.find((choice) => choice === word.trim());
          if (found !== undefined) return found;
          throw new UsageError(`--${name}: unknown name "${word}"`, { hint: `Valid names: ${choices.join(', ')}.` });
        }),
      choices,
    ),
  );

/** The options with which `migrate-queues plan` and `run` select queues. */
export const selectionFlags = {
  vhost: rabbitctlOnly(option('only the queues of this virtual host', 'p')),
  pattern: rabbitctlOnly(parsedOption('only the queues whose names match this regular expression', parsePattern)),
  policy: rabbitctlOnly(option('only the queues that have this policy or operator policy')),
  into: rabbitctlOnly(option('move the queues to this new virtual host, instead of converting them in place')),
  drop: someOf('features to give up where quorum queues lack them', droppableFeatures),
};

/** Throws UsageError if --into has no single virtual host to move from. */
export function checkSelection({
  vhost,
  into,
}: {
  readonly vhost: string | undefined;
  readonly into: string | undefined;
}): void {
  if (into === undefined) return;
  if (vhost === undefined) throw new UsageError('--into needs --vhost, the virtual host that has the queues now');
  if (into === vhost || into === '')
    throw new UsageError('--into needs the name of a new virtual host', {
      hint: 'To convert the queues in place, omit --into.',
    });
}

function parsePattern(word: string, name: string): string {
  try {
    new RegExp(word);
    return word;
  } catch (cause) {
    throw new UsageError(`--${name} takes a regular expression such as "^orders", not "${word}"`, { cause });
  }
}

import { commandLinesIn } from '../../cli/example-words.ts';

/**
 * Returns the first command line that has these words and no other option or subcommand, from `rabbitctl` to the end of
 * its line.
 */
export function lineWithWords(text: string, words: string): string | undefined {
  const wanted = words.split(' ');
  return text.match(/\brabbitctl .*/g)?.find((line) => {
    const [printed = []] = commandLinesIn(line);
    const beforeValues = printed.includes('--') ? printed.slice(0, printed.indexOf('--')) : printed;
    return (
      wanted.every((word) => printed.includes(word)) &&
      beforeValues.filter(selectsVariant).every((word) => wanted.includes(word))
    );
  });
}

/** Whether a word is a subcommand of an operation, or an option that does more than select the virtual host. */
export const selectsVariant = (word: string): boolean =>
  /^(plan|run|status|resume|abort|finish|--(?!vhost=).+)$/.test(word);

import { onAbort } from '../on-abort.js';
import { decodeLines } from '../text-lines.js';
import type { CliProcess } from './process.js';

/** Resolves to the next line, or to undefined at the end of stdin and after Ctrl-C. Rejects with DataError. */
export type NextLine = () => Promise<string | undefined>;

/** Hands out the lines of stdin in the order of the calls. After an invalid line, every call fails with its error. */
export function stdinLines({ stdin, signal }: Pick<CliProcess, 'stdin' | 'signal'>): NextLine {
  const lines = decodeLines(stdin, { name: 'stdin' });
  const interrupted = new Promise<undefined>((resolve) => {
    if (signal.aborted) resolve(undefined);
    onAbort(signal, () => resolve(undefined));
  });
  const read = () => lines.next().then((next) => (next.done ? undefined : next.value));
  let last: Promise<string | undefined> = Promise.resolve(undefined);
  return () => {
    last = last.then(() => Promise.race([interrupted, read()]));
    // The password is requested early, and awaited only if the command logs in.
    last.catch(() => {});
    return last;
  };
}

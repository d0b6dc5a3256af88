import type { Flag } from '../input.js';
import { normaliseDashes, splitShortOptions, takesNextWord, valueOptionsOf } from '../value-options.js';

/** An unfinished command line, parsed leniently because it may not be valid yet. */
export interface PartialLine {
  readonly words: readonly string[];
  /** Option values by name; empty for a switch. */
  readonly flags: ReadonlyMap<string, string>;
  /** The option whose value comes next. */
  readonly pending?: string;
  /** True once options have ended: after `--` or the first verbatim argument. */
  readonly onlyWords: boolean;
}

/** Parses the arguments up to the cursor, excluding the command name. */
export function parsePartialLine(
  argv: readonly string[],
  specs: Readonly<Record<string, Flag>>,
  untilFirstWord = false,
): PartialLine {
  const valueOptions = valueOptionsOf(specs);
  const letters = new Map(Object.entries(specs).map(([name, { char }]) => [`-${char}`, name]));
  const nameOf = (option: string): string => letters.get(option) ?? option.replace(/^--(no-)?/, '');
  const words: string[] = [];
  const flags = new Map<string, string>();
  let onlyWords = false;
  for (let index = 0; index < argv.length; index++) {
    const word = argv[index] ?? '';
    if (onlyWords || !word.startsWith('-') || word === '-') {
      words.push(word);
      onlyWords ||= untilFirstWord;
    } else if (word === '--') {
      onlyWords = true;
    } else {
      const [, long, value] = /^(--[^=]+)=(.*)$/s.exec(word) ?? [];
      const options =
        long === undefined ? splitShortOptions(normaliseDashes(word), valueOptions) : [normaliseDashes(long)];
      for (const option of options) flags.set(nameOf(option), value ?? '');
      if (long !== undefined) continue;
      const last = nameOf(options.at(-1) ?? '');
      if (takesNextWord(normaliseDashes(word), valueOptions)) {
        if (index + 1 === argv.length) return { words, flags, pending: last, onlyWords };
        flags.set(last, argv[++index] ?? '');
      } else if (!word.startsWith('--') && valueOptions.has(options.at(-1) ?? '')) {
        // `-nrabbit@mq1`: the value follows the letter.
        flags.set(last, word.slice(options.length + 1));
      }
    }
  }
  return { words, flags, onlyWords };
}

import { MarkedOutput } from '../marks.ts';
import { modulesPrefix, refusalWord, samplePrefix, sudoMarkPrefix } from './functions.ts';

/** What the caller does with a program's stdout. */
export interface OutputUse {
  /** The program may run until it is cancelled, so its output cannot wait for the end of the stream. */
  readonly isEndless?: boolean | undefined;
  /** The caller only parses stdout or ignores it, so text that cannot be removed may stay. */
  readonly toleratesText?: boolean | undefined;
}

/**
 * - `unchecked`: output has passed that may contain sudo's text.
 * - `withheld`: the stream differs from the sample, so the filter dropped it.
 * - `refused`: the script did not run the program.
 */
export type FilterState = 'exact' | 'unchecked' | 'withheld' | 'refused';

export const firstLinePrefixes = [sudoMarkPrefix, samplePrefix, modulesPrefix];

/** Passes a stream unchanged, unless its first line names a mark or holds a sample. */
export class SudoFilter {
  /** The start of the stream, buffered while it may still be that first line. */
  #head: Buffer | undefined = Buffer.alloc(0);
  #inner: MarkedOutput | SampledOutput | undefined;
  readonly #use: OutputUse;

  constructor(use: OutputUse) {
    this.#use = use;
  }

  get state(): FilterState {
    return this.#inner instanceof SampledOutput ? this.#inner.state : 'exact';
  }

  take(chunk: Uint8Array): Uint8Array {
    if (this.#head === undefined) return this.#inner?.take(chunk) ?? chunk;
    const head = Buffer.concat([this.#head, chunk]);
    this.#head = undefined;
    const start = head.toString('latin1', 0, modulesPrefix.length);
    if (!firstLinePrefixes.some((prefix) => prefix.startsWith(start.slice(0, prefix.length)))) return head;
    const end = head.indexOf('\n');
    if (end === -1) {
      this.#head = head;
      return Buffer.alloc(0);
    }
    const line = head.toString('latin1', 0, end);
    // A report of modules has no line end.
    if (line.startsWith(modulesPrefix)) return head;
    this.#inner = line.startsWith(samplePrefix)
      ? new SampledOutput(line.slice(samplePrefix.length), this.#use)
      : new MarkedOutput(line);
    return this.take(head.subarray(end + 1));
  }

  rest(): Uint8Array {
    return this.#head ?? this.#inner?.rest() ?? Buffer.alloc(0);
  }
}

/** The output of the two commands that take a sample: `kill -l 9` and `TOOL --version`. */
const probeOutputs = [/KILL\n/, /^\d+\.\d+\.\d+(?:[-+~]\S*)?\n/m];

/** A word with a digit, such as a time, a pid or a session id. It may change from run to run. */
const changingWord = /([^ \n]*\d[^ \n]*)/;

/** Bytes by which such words may make the text longer than its sample. */
const slack = 64;

/** Bytes at the end of a stream that wait for the comparison with the sample's closing text. */
const heldBytes = 65_536;

/** Removes the text that sudo prints before and after a command, given a sample of that text around a harmless command. */
class SampledOutput {
  state: FilterState = 'exact';
  readonly #before: string;
  readonly #after: string;
  readonly #use: OutputUse;
  readonly #hasSample: boolean;
  /** False if the stream, or the sample itself, has text that cannot be located. */
  #matches: boolean;
  /** Buffered bytes, as Latin-1. */
  #held = '';
  #hasBegun = false;
  #lastReleased = '\n';

  constructor(base64Sample: string, use: OutputUse) {
    if (base64Sample === refusalWord) this.state = 'refused';
    const sample = Buffer.from(base64Sample, 'base64').toString('latin1');
    const parts = probeOutputs.map((own) => sample.split(own)).find(({ length }) => length === 2);
    // A single word may be a version in a form of its own.
    this.#hasSample = parts !== undefined || /\s/.test(sample.trimEnd());
    this.#matches = parts !== undefined || !this.#hasSample;
    this.#before = parts?.[0] ?? '';
    this.#after = parts?.[1] ?? '';
    this.#use = use;
  }

  /** The command's bytes in this chunk. */
  take(chunk: Uint8Array): Uint8Array {
    this.#held += Buffer.from(chunk).toString('latin1');
    if (!this.#hasBegun) {
      const start = new RegExp(`^${patternOf(this.#before)}`).exec(this.#held.slice(0, this.#before.length + slack));
      if (start === null && this.#held.length < this.#before.length + slack) return this.#release(0);
      this.#hasBegun = true;
      this.#matches &&= start !== null;
      this.#held = this.#held.slice(start?.[0].length);
    }
    if (this.#after === '' || !this.#matches) return this.#release(this.#held.length);
    if (this.#use.isEndless) return this.#release(possibleStart(this.#held, this.#after));
    return this.#release(Math.max(0, this.#held.length - this.#after.length - heldBytes));
  }

  /** Flushes the buffer at the end of the stream. */
  rest(): Uint8Array {
    const from = Math.max(0, this.#held.length - this.#after.length - slack);
    const found = this.#held.slice(from).search(new RegExp(`${patternOf(this.#after)}$`));
    const end = from + found;
    // A longer first word would leave its start in the output.
    const isWhole = this.#after.search(changingWord) !== 0 || (this.#held[end - 1] ?? this.#lastReleased) === '\n';
    this.#matches &&= this.#hasBegun && found >= 0 && isWhole;
    return this.#release(this.#matches ? end : this.#held.length);
  }

  #release(length: number): Uint8Array {
    const released = this.#held.slice(0, length);
    this.#held = this.#held.slice(length);
    this.#lastReleased = released.at(-1) ?? this.#lastReleased;
    const passes = this.#matches || this.#use.toleratesText;
    if (released !== '' && !(this.#matches && this.#hasSample)) this.state = passes ? 'unchecked' : 'withheld';
    return Buffer.from(passes ? released : '', 'latin1');
  }
}

/** Returns the first offset at which `text` may begin and reach the end of the stream, or `seen.length`. */
function possibleStart(seen: string, text: string): number {
  const [fixed = ''] = text.split(changingWord);
  const firstLine = new RegExp(`^${patternOf(text.slice(0, text.indexOf('\n') + 1))}`);
  const mayBegin = (tail: string) =>
    tail.includes('\n') ? text.includes('\n') && firstLine.test(tail) : fixed.startsWith(tail.slice(0, fixed.length));
  let at = Math.max(0, seen.length - text.length - slack);
  while (!mayBegin(seen.slice(at))) at++;
  return at;
}

/** A changing word at either end keeps its length, so that it cannot absorb output of the command. */
function patternOf(text: string): string {
  const parts = text.split(changingWord);
  const patterns = parts.map((part, at) => {
    if (at % 2 === 0) return RegExp.escape(part);
    const isAtEnd = (at === 1 && parts[0] === '') || (at === parts.length - 2 && parts.at(-1) === '');
    return isAtEnd ? `[^ \\n]{${part.length}}` : '[^ \\n]+';
  });
  return patterns.join('');
}

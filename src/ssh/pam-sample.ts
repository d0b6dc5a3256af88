/** Starts the first line of stdout if `prepare_sudo` (sudo-scripts.ts) ran. A sample follows in base64, if it took one. */
export const samplePrefix = 'rabbitctl-sudo-sample-';

/** The output of the two commands that take a sample: `kill -l 9` and `TOOL --version`. */
const probeOutputs = [/KILL\n/, /^\d+\.\d+\.\d+(?:[-+~]\S*)?\n/m];

/** A word with a digit, such as a time, a pid or a session id. It may change from run to run. */
const changingWord = /([^ \n]*\d[^ \n]*)/;

/** Bytes by which such words may make the text longer than its sample. */
const slack = 64;

/** Removes the text that PAM prints before and after a command, given a sample of that text around a harmless command. */
export class SampledOutput {
  /** False if there is no sample or the stream differs from it. The text then stays, so that no output is lost. */
  isExact: boolean;
  readonly #before: string;
  readonly #after: string;
  /** Buffered bytes, as Latin-1. */
  #held = '';
  #hasBegun = false;
  #isAtLineStart = true;

  /** @param line the line that starts with `samplePrefix` */
  constructor(line: string) {
    const sample = Buffer.from(line.slice(samplePrefix.length), 'base64').toString('latin1');
    const parts = probeOutputs.map((own) => sample.split(own)).find(({ length }) => length === 2);
    this.isExact = parts !== undefined;
    this.#before = parts?.[0] ?? '';
    this.#after = parts?.[1] ?? '';
  }

  /** The command's bytes in this chunk. */
  take(chunk: Uint8Array): Uint8Array {
    this.#held += Buffer.from(chunk).toString('latin1');
    if (!this.#hasBegun) {
      const start = new RegExp(`^${patternOf(this.#before)}`).exec(this.#held.slice(0, this.#before.length + slack));
      if (start === null && this.#held.length < this.#before.length + slack) return this.#release(0);
      this.#hasBegun = true;
      this.isExact &&= start !== null;
      this.#held = this.#held.slice(start?.[0].length);
    }
    return this.#release(possibleStart(this.#held, this.#after));
  }

  /** Flushes the buffer at the end of the stream. */
  rest(): Uint8Array {
    const end = this.#held.search(new RegExp(`${patternOf(this.#after)}$`));
    this.isExact &&= this.#hasBegun && end >= 0;
    const rest = this.#release(end < 0 ? this.#held.length : end);
    // A longer first word would leave its start in the output.
    if (this.#after.search(changingWord) === 0) this.isExact &&= this.#isAtLineStart;
    return rest;
  }

  #release(length: number): Uint8Array {
    const released = this.#held.slice(0, length);
    this.#held = this.#held.slice(length);
    if (released !== '') this.#isAtLineStart = released.endsWith('\n');
    return Buffer.from(released, 'latin1');
  }
}

/** Returns the first offset at which `text` may begin and reach the end of the stream, or `seen.length`. */
function possibleStart(seen: string, text: string): number {
  if (text === '') return seen.length;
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
    if (at % 2 === 0) return part.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
    const isAtEnd = (at === 1 && parts[0] === '') || (at === parts.length - 2 && parts.at(-1) === '');
    return isAtEnd ? `[^ \\n]{${part.length}}` : '[^ \\n]+';
  });
  return patterns.join('');
}

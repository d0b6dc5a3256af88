import { Unavailable } from '../errors.js';

/** Maximum bytes of stdout to collect. Longer output is not a plausible answer and would not fit into a Node.js string. */
export const maxStdoutBytes = 256 * 1024 * 1024;

/** Bytes kept from each end of stderr. */
export const keptStderrBytes = 64 * 1024;

/** Collects stdout and throws Unavailable above the limit. `who` is the subject of "… printed more than 256 MiB". */
export class StdoutCollector {
  readonly #chunks: Uint8Array[] = [];
  readonly #who: string;
  #length = 0;

  constructor(who: string) {
    this.#who = who;
  }

  take(chunk: Uint8Array): void {
    this.#length += chunk.length;
    if (this.#length > maxStdoutBytes)
      throw new Unavailable(`${this.#who} printed more than ${maxStdoutBytes / 1024 / 1024} MiB and was terminated`, {
        reached: true,
      });
    this.#chunks.push(chunk);
  }

  get text(): string {
    return Buffer.concat(this.#chunks).toString('utf8');
  }
}

/** Collects stderr, keeping only the start and end of long output. */
export class StderrCollector {
  readonly #first: Uint8Array[] = [];
  readonly #last: Uint8Array[] = [];
  #firstLength = 0;
  #lastLength = 0;
  #leftOut = 0;

  take(chunk: Uint8Array): void {
    const room = keptStderrBytes - this.#firstLength;
    if (room > 0) {
      this.#first.push(chunk.subarray(0, room));
      this.#firstLength += Math.min(room, chunk.length);
    }
    const rest = chunk.subarray(Math.max(0, room));
    if (rest.length === 0) return;
    this.#last.push(rest);
    this.#lastLength += rest.length;
    // Drop whole chunks to avoid copying.
    while (this.#lastLength - (this.#last[0]?.length ?? 0) >= keptStderrBytes) {
      const dropped = this.#last.shift()?.length ?? 0;
      this.#lastLength -= dropped;
      this.#leftOut += dropped;
    }
  }

  get text(): string {
    const gap = this.#leftOut === 0 ? [] : [Buffer.from(`\n… ${this.#leftOut} bytes omitted …\n`)];
    return Buffer.concat([...this.#first, ...gap, ...this.#last]).toString('utf8');
  }
}

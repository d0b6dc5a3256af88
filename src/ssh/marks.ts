/**
 * Runs the arguments after $1 and writes the mark $1 before and after their output, on both stdout and stderr. Text
 * outside the marks comes from a login shell, its startup files, PAM or a container engine. If the first mark cannot be
 * written, the command does not start.
 * The first mark includes the pids of this shell and the command. This shell leads the process group and survives TERM,
 * so the command can clean up and return its own exit code. `2>/dev/null` hides the shell's signal messages.
 * The script is one line so that every login shell can pass it on. QUIT is not trapped: busybox would make the command
 * ignore it.
 */
export const markScript = [
  'trap : HUP INT TERM',
  `{ (exec sh -c 'printf "%s %s %s\\n" "$1" "$PPID" "$$" && printf "%s %s %s\\n" "$1" "$PPID" "$$" >&2 || exit; shift; exec "$@"' sh "$@" 2>&3 3>&-); code=$?; } 3>&2 2>/dev/null`,
  'printf %s. "$1"',
  'printf %s. "$1" >&2',
  'exit "$code"',
].join('; ');

/** The argv that runs `argv` with this mark around its output. */
export function markedArgv(argv: readonly string[], mark: string): string[] {
  return ['sh', '-c', markScript, 'sh', mark, ...argv];
}

/** A word that no program prints by chance. */
export function newMark(): string {
  return `rabbitctl-mark-${Math.random().toString(36).slice(2)}${Math.random().toString(36).slice(2)}`;
}

/** The pids of a command and of its process group's leader. */
export interface ProcessIds {
  readonly leader: number;
  readonly command: number;
}

/** Bytes of foreign output kept from before the command, and from after it. */
const maxNoiseBytes = 2000;
/** Maximum length of two pids with their spaces and the newline. */
const maxIdsLength = 24;
const noBytes = Buffer.alloc(0);

/** Finds the command's own bytes in one stream, whose chunks may be split anywhere. */
export class MarkedOutput {
  /** Known once the command has begun. */
  ids: ProcessIds | undefined;
  readonly #mark: Buffer;
  readonly #endMark: Buffer;
  /** Buffered bytes that may be the start of a mark. */
  #held: Buffer = Buffer.alloc(0);
  #isOver = false;
  /** The first bytes of the output outside the marks. */
  readonly #noise = { before: noBytes, after: noBytes };

  constructor(mark: string) {
    this.#mark = Buffer.from(mark);
    this.#endMark = Buffer.from(`${mark}.`);
  }

  /** The first bytes of the foreign output before and after the command. */
  get noise(): { readonly before: string; readonly after: string } {
    return { before: this.#noise.before.toString(), after: this.#noise.after.toString() };
  }

  /** The command's bytes in this chunk. */
  take(chunk: Uint8Array): Uint8Array {
    if (this.#isOver) return this.#leaveOut('after', chunk);
    const seen =
      this.#held.length === 0
        ? Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length)
        : Buffer.concat([this.#held, chunk]);
    this.#held = noBytes;
    return this.ids === undefined ? this.#untilBegun(seen) : this.#untilOver(seen);
  }

  /** Flushes the buffer at the end of the stream. A killed command has no end mark, so these bytes are its output. */
  rest(): Uint8Array {
    const rest = this.#held;
    this.#held = noBytes;
    return this.ids === undefined ? this.#leaveOut('before', rest) : rest;
  }

  #untilBegun(seen: Buffer): Uint8Array {
    for (let at = seen.indexOf(this.#mark); at >= 0; at = seen.indexOf(this.#mark, at + 1)) {
      const afterMark = seen.toString('latin1', at + this.#mark.length, at + this.#mark.length + maxIdsLength);
      const [line, leader, command] = /^ (\d+) (\d+)\n/.exec(afterMark) ?? [];
      if (line !== undefined) {
        this.#leaveOut('before', seen.subarray(0, at));
        this.ids = { leader: Number(leader), command: Number(command) };
        return this.#untilOver(seen.subarray(at + this.#mark.length + line.length));
      }
      // A login shell that traces its commands also prints the mark, but without pids.
      if (afterMark.length < maxIdsLength && /^( (\d+( \d*)?)?)?$/.test(afterMark))
        return this.#hold(seen, at, 'before');
    }
    return this.#hold(seen, partialMarkOffset(seen, this.#mark), 'before');
  }

  #untilOver(seen: Buffer): Uint8Array {
    const end = seen.indexOf(this.#endMark);
    if (end < 0) return this.#hold(seen, partialMarkOffset(seen, this.#endMark));
    this.#isOver = true;
    this.#leaveOut('after', seen.subarray(end + this.#endMark.length));
    return seen.subarray(0, end);
  }

  /** Buffers the bytes from `from` for the next chunk. Earlier bytes are returned, or recorded as noise. */
  #hold(seen: Buffer, from: number, noise?: 'before'): Uint8Array {
    this.#held = Buffer.from(seen.subarray(from));
    const certain = seen.subarray(0, from);
    return noise === undefined ? certain : this.#leaveOut(noise, certain);
  }

  #leaveOut(when: 'before' | 'after', bytes: Uint8Array): Uint8Array {
    const room = maxNoiseBytes - this.#noise[when].length;
    if (room > 0) this.#noise[when] = Buffer.concat([this.#noise[when], bytes.subarray(0, room)]);
    return noBytes;
  }
}

/** Returns the offset of a partial `mark` at the end of `seen`, or `seen.length` if there is none. */
function partialMarkOffset(seen: Buffer, mark: Buffer): number {
  const first = Math.max(0, seen.length - mark.length + 1);
  for (let at = seen.indexOf(mark[0] as number, first); at >= 0; at = seen.indexOf(mark[0] as number, at + 1)) {
    if (seen.subarray(at).equals(mark.subarray(0, seen.length - at))) return at;
  }
  return seen.length;
}

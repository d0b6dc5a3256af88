import { fileError } from '../system/file-error.ts';
import { visibleOutput } from './visible.ts';

/** An output destination: a stream, a stream with a line prefix, or memory. */
export interface Outlet {
  /** Resolves when the chunk has been accepted, so a slow reader applies backpressure. */
  write(chunk: string | Uint8Array): Promise<void>;
  /** True if the reader has closed the pipe (`| head`); further writes are dropped. */
  readonly closed: boolean;
  readonly gone: Promise<void>;
  /** The stream is a terminal, not a pipe or a file. */
  readonly terminal: boolean;
  readonly hold?: OutStream['hold'];
}

export interface Outlets {
  readonly stdout: Outlet;
  readonly stderr: Outlet;
}

/** The subset of Writable that an outlet needs. */
export interface OutStream {
  readonly isTTY?: boolean;
  readonly columns?: number;
  readonly rows?: number;
  readonly destroyed: boolean;
  write(chunk: string | Uint8Array, done?: (error?: Error | null) => void): boolean;
  /**
   * Offers text to a pager, which reads it later, as far as the user does, and possibly twice. Returns false if the
   * caller must write it.
   */
  readonly hold?: ((parts: Iterable<string>) => boolean) | undefined;
  on(event: 'error', listener: (error: Error) => void): unknown;
  on(event: 'close', listener: () => void): unknown;
}

const outletCache = new WeakMap<OutStream, Outlet>();

/** Returns the stream's outlet. It is cached, because its error listener must outlive a single print. */
export function outlet(stream: OutStream): Outlet {
  return outletCache.getOrInsertComputed(stream, () => createOutlet(stream));
}

function createOutlet(stream: OutStream): Outlet {
  let closed = false;
  let sinceTurn = 0;
  let close: () => void = () => {};
  const gone = new Promise<void>((resolve) => {
    close = () => {
      closed = true;
      resolve();
    };
  });
  if (stream.destroyed) close();
  // The callback of the failed write also gets every error, but without a listener the error would end the process.
  stream.on('error', (error) => isClosedPipe(error) && close());
  stream.on('close', close);
  // A write to a file or a terminal ends without a turn of the event loop, so a long output would not see Ctrl-C.
  const afterWrite = (length: number, proceed: () => void) => {
    sinceTurn += length;
    if (sinceTurn < 65_536) return proceed();
    sinceTurn = 0;
    setImmediate(proceed);
  };
  return {
    terminal: stream.isTTY === true,
    hold: stream.hold,
    gone,
    get closed() {
      return closed || stream.destroyed;
    },
    write(chunk) {
      if (this.closed || chunk.length === 0) return Promise.resolve();
      return new Promise((resolve, reject) => {
        stream.write(chunk, (error) => {
          if (!error) return afterWrite(chunk.length, resolve);
          if (!isClosedPipe(error)) return reject(fileError(error, 'the output', 'write'));
          close();
          resolve();
        });
      });
    },
  };
}

const isClosedPipe = (error: Error & { code?: string }): boolean =>
  ['EPIPE', 'ECONNRESET', 'ERR_STREAM_DESTROYED', 'ERR_STREAM_WRITE_AFTER_END'].includes(error.code ?? '');

/** Strips the escape sequences that node tools up to 3.12 write even into pipes. Use one per stream. */
export interface PipeFilter {
  /** Adds a chunk and returns the bytes that are ready to write. */
  take(chunk: Uint8Array): Uint8Array;
  /** Returns the remaining bytes at the end of the stream. */
  end(): Uint8Array;
}

/**
 * Strips bold and colour escapes and converts VT100 line drawing to Unicode. Only sequences closed on the same line
 * count as the tool's; other escapes may belong to a name and are kept.
 */
export function pipeFilter(): PipeFilter {
  const line = partialLineBuffer(/\x1b/);
  return {
    take: (chunk) => encode(stripEscapes(line.take(Buffer.from(chunk).toString('latin1')))),
    end: () => encode(stripEscapes(line.end())),
  };
}

const stripEscapes = (text: string): string =>
  text
    .replace(/\x1b\(0([j-x]+)\x1b\(B/g, (_, letters: string) =>
      letters.replace(/./g, (letter) => boxCharacters[letter] ?? letter),
    )
    // Bold, a colour or both, as the tools' ANSI module and its library of tables put them around a word.
    .replace(/(?:\x1b\[(?:1|3[1-7])m){1,2}([^\x1b\n]*)\x1b\[0m/g, '$1');

/** Latin-1 passes bytes through unchanged; only the inserted box characters need UTF-8. */
const encode = (text: string): Uint8Array =>
  Buffer.concat(
    text.split(/([\u2500-\u257f]+)/).map((part, index) => Buffer.from(part, index % 2 === 1 ? 'utf8' : 'latin1')),
  );

const boxCharacters: Readonly<Record<string, string>> = {
  j: '┘',
  k: '┐',
  l: '┌',
  m: '└',
  n: '┼',
  q: '─',
  t: '├',
  u: '┤',
  v: '┴',
  w: '┬',
  x: '│',
};

/** Converts bytes to text that is safe for a terminal. Use one per stream. */
export interface TerminalFilter {
  /** Adds a chunk and returns the text that is ready to write. */
  take(chunk: Uint8Array): string;
  /** Returns the remaining text at the end of the stream. */
  end(): string;
}

/** Keeps bold, colours and boxes, and escapes all other control characters. Invalid UTF-8 becomes `\ufffd`. */
export function terminalFilter(): TerminalFilter {
  const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
  const line = partialLineBuffer(/[\x1b\r]/);
  return {
    take: (chunk) => visibleOutput(line.take(decoder.decode(chunk, { stream: true }))),
    end: () => visibleOutput(line.take(decoder.decode()) + line.end()),
  };
}

/** Buffers streamed text so that certain sequences are not split between chunks. */
export interface PartialLineBuffer {
  /** Adds a chunk and returns the text that is ready for processing. */
  take(text: string): string;
  /** Returns the remaining text at the end of the stream. */
  end(): string;
}

/** Holds back an unterminated line from the first match of `sign`, because the rest of the sequence may still arrive. */
function partialLineBuffer(sign: RegExp): PartialLineBuffer {
  let held: string[] = [];
  const release = (): string => {
    const text = held.join('');
    held = [];
    return text;
  };
  return {
    take(text) {
      const start = text.lastIndexOf('\n') + 1;
      if (held.length > 0 && start === 0) {
        held.push(text);
        return '';
      }
      const found = text.slice(start).search(sign);
      if (found === -1) return release() + text;
      const ready = release() + text.slice(0, start + found);
      held.push(text.slice(start + found));
      return ready;
    },
    end: release,
  };
}

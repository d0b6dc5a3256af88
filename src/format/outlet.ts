import { fileError } from '../file-error.js';

/** An output destination: a stream, a stream with a line prefix, or memory. */
export interface Outlet {
  /** Resolves when the chunk has been accepted, so a slow reader applies backpressure. */
  write(chunk: string | Uint8Array): Promise<void>;
  /** True if the reader has closed the pipe (`| head`); further writes are dropped. */
  readonly closed: boolean;
  readonly gone: Promise<void>;
  /** The stream is a terminal, not a pipe or a file. */
  readonly terminal: boolean;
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
  on(event: 'error', listener: (error: Error) => void): unknown;
  on(event: 'close', listener: () => void): unknown;
}

const outletCache = new WeakMap<OutStream, Outlet>();

/** Returns the stream's outlet. It is cached, because its error listener must outlive a single print. */
export function outlet(stream: OutStream): Outlet {
  const found = outletCache.get(stream) ?? createOutlet(stream);
  outletCache.set(stream, found);
  return found;
}

function createOutlet(stream: OutStream): Outlet {
  let closed = false;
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
  return {
    terminal: stream.isTTY === true,
    gone,
    get closed() {
      return closed || stream.destroyed;
    },
    write(chunk) {
      if (this.closed || chunk.length === 0) return Promise.resolve();
      return new Promise((resolve, reject) => {
        stream.write(chunk, (error) => {
          if (!error) return resolve();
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

import { Duplex, type Readable, type Writable } from 'node:stream';

/**
 * Joins two one-way streams (an SSH channel, or a child's stdout and stdin) into a socket-like stream. Unlike them, it
 * can be destroyed, reports errors, and distinguishes a lost connection from EOF.
 */
export class JoinedStream extends Duplex {
  readonly #from: Readable;
  readonly #to: Writable;
  readonly #close: () => void;

  /** `close` releases the underlying streams. `failure` is called at EOF and returns an error if the end was abnormal. */
  constructor(from: Readable, to: Writable, close: () => void, failure: () => Promise<Error | undefined>) {
    super({ allowHalfOpen: true });
    this.#from = from;
    this.#to = to;
    this.#close = close;
    let finished = false;
    const finish = async () => {
      if (finished) return;
      finished = true;
      const reason = await failure();
      if (reason) this.destroy(reason);
      else if (!this.destroyed) this.push(null);
    };
    from.on('data', (chunk: Buffer) => {
      if (!this.push(chunk)) from.pause();
    });
    from.once('end', finish);
    from.once('close', finish);
    from.once('error', (error) => this.destroy(error));
    to.on('error', () => {}); // the readable side reports errors
    from.pause();
  }

  override _read(): void {
    this.#from.resume();
  }

  override _write(chunk: Buffer, encoding: BufferEncoding, done: (error?: Error | null) => void): void {
    if (this.#to.writable) this.#to.write(chunk, encoding, done);
    else done(new Error('the remote side no longer accepts data'));
  }

  override _final(done: (error?: Error | null) => void): void {
    if (this.#to.writable) this.#to.end(() => done());
    else done();
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    this.#from.resume(); // unread data must not block the connection
    this.#close();
    done(error);
  }
}

import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import type { Duplex } from 'node:stream';
import { FileError } from '../errors.ts';
import { isWindows } from '../system/platform.ts';
import { PropertyTap } from './property-tap.ts';

/**
 * Offers an open connection to amqplib, which can only dial an address, through a socket in a private directory. So
 * AMQP gets the same TLS checks and SSH tunnel as HTTP.
 */
export class Relay {
  readonly tap = new PropertyTap();
  /** Why the connection to the broker broke. amqplib only sees it close. */
  failure: Error | undefined;
  readonly #broker: Duplex;
  #client: Socket | undefined;
  #isHeld = false;
  /** What the broker's first bytes must contain. */
  #greeting: Buffer | undefined;

  /** With `clusterName`, a broker whose greeting has another name never gets the login. */
  constructor(broker: Duplex, clusterName?: string) {
    this.#broker = broker;
    this.#greeting = clusterName === undefined ? undefined : clusterNameField(clusterName);
    broker.on('error', (error) => {
      this.failure ??= error;
    });
    broker.on('close', () => this.#client?.end());
  }

  /** Calls `dial` with the path of the socket, which exists only until `dial` ends. Throws FileError and its errors. */
  async offer<T>(dial: (path: string) => Promise<T>): Promise<T> {
    const directory = await mkdtemp(join(tmpdir(), 'rabbitctl-')).catch(noSocket);
    const path = isWindows ? `\\\\.\\pipe\\${basename(directory)}` : join(directory, 'amqp');
    const server = createServer((client) => (this.#client === undefined ? this.#join(client) : client.destroy()));
    try {
      // The system would cut a longer path, which then lies outside the private directory.
      if (Buffer.byteLength(path) > 103) noSocket(new Error('the path is too long'));
      await once(server.listen(path), 'listening').catch(noSocket);
      return await dial(path);
    } finally {
      server.close();
      await rm(directory, { recursive: true, force: true });
    }
  }

  /** Stops or resumes reading from the broker. */
  hold(isHeld: boolean): void {
    this.#isHeld = isHeld;
    this.#adjustFlow();
  }

  /**
   * amqplib gives up a broker from which it gets nothing for two heartbeats, so a held connection still reads one chunk
   * twice in that interval. `seconds` is 0 without heartbeats.
   */
  keepAlive(seconds: number): void {
    if (seconds === 0) return;
    const timer = setInterval(() => this.#broker.resume(), seconds * 500).unref();
    this.#client?.once('close', () => clearInterval(timer));
  }

  destroy(): void {
    this.#broker.destroy();
    // Unlike destroy(), end() always reaches amqplib as an event that it handles.
    this.#client?.end();
    this.#client?.resume();
  }

  #join(client: Socket): void {
    this.#client = client;
    client.on('error', () => this.#broker.destroy());
    client.on('drain', () => this.#adjustFlow());
    if (this.#broker.destroyed) {
      this.destroy();
      return;
    }
    client.pipe(this.#broker);
    this.#broker.on('end', () => client.end());
    this.#broker.on('data', (chunk: Buffer) => {
      if (this.#greeting && !chunk.includes(this.#greeting)) this.destroy();
      if (client.writableEnded) return;
      this.#greeting = undefined;
      this.tap.write(chunk);
      if (!client.write(chunk) || this.#isHeld) this.#broker.pause();
    });
    this.#adjustFlow();
  }

  #adjustFlow(): void {
    if (this.#isHeld || this.#client?.writableNeedDrain) this.#broker.pause();
    else this.#broker.resume();
  }
}

/** An entry of the server properties in `connection.start`. */
function clusterNameField(name: string): Buffer {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(Buffer.byteLength(name));
  return Buffer.concat([Buffer.from('\x0ccluster_nameS'), length, Buffer.from(name)]);
}

function noSocket(cause: Error): never {
  throw new FileError(`the AMQP client needs a socket in ${tmpdir()}, which cannot be created: ${cause.message}`, {
    hint: `Set ${isWindows ? 'TEMP' : 'TMPDIR'} to a writable directory with a short path.`,
    exitCode: 73,
    cause,
  });
}

import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { CliError, DataError } from '../../errors.js';
import { fileError, readingFile } from '../../file-error.js';

type Chunks = AsyncIterable<Uint8Array>;

/** Definitions that can be read repeatedly: to check them, to send them, and to send them again with a new token. */
export interface DefinitionsSource {
  readonly name: string;
  /** Each call starts at the beginning. The bytes are decompressed, but still in the encoding of the input. */
  readonly chunks: () => Chunks;
}

/** Opens a file, which may be gzipped. Opening and reading throw FileError and DataError. */
export async function fileSource(file: string): Promise<DefinitionsSource> {
  const status = await readingFile(file, () => stat(file));
  const read = async function* () {
    try {
      yield* createReadStream(file) as Chunks;
    } catch (cause) {
      throw fileError(cause, file, 'read');
    }
  };
  if (!status.isFile()) return streamSource(file, read());
  refuseOversize(file, status.size);
  return { name: file, chunks: () => decompressed(file, read()) };
}

/** Like `fileSource`, for input that can be read only once, such as a pipe. Keeps in memory what has been read. */
export function streamSource(name: string, stream: Chunks): DefinitionsSource {
  const input = stream[Symbol.asyncIterator]();
  const reads: Promise<IteratorResult<Uint8Array>>[] = [];
  const replay = async function* () {
    for (let position = 0; ; position++) {
      const read = reads[position] ?? input.next();
      reads[position] = read;
      const { done, value } = await read;
      if (done) return;
      yield value;
    }
  };
  return { name, chunks: () => decompressed(name, replay()) };
}

export const textSource = (name: string, text: string): DefinitionsSource =>
  streamSource(name, Readable.from([Buffer.from(text)]));

/** Reads the whole source into memory. */
export async function collectBytes({ chunks }: DefinitionsSource): Promise<Buffer> {
  const all: Uint8Array[] = [];
  for await (const chunk of chunks()) all.push(chunk);
  return Buffer.concat(all);
}

async function* decompressed(name: string, raw: AsyncGenerator<Uint8Array, void>): AsyncGenerator<Uint8Array, void> {
  let head = Buffer.alloc(0);
  while (head.length < 2) {
    const { done, value } = await raw.next();
    if (done) break;
    head = Buffer.concat([head, value]);
  }
  const whole = (async function* () {
    if (head.length > 0) yield head;
    yield* raw;
  })();
  const isGzip = head[0] === 0x1f && head[1] === 0x8b;
  let bytes = 0;
  try {
    for await (const chunk of isGzip ? (pipeline(Readable.from(whole), createGunzip(), () => {}) as Chunks) : whole) {
      bytes += chunk.length;
      refuseOversize(name, bytes);
      yield chunk;
    }
  } catch (cause) {
    if (!isGzip || cause instanceof CliError) throw cause;
    throw new DataError(`${name} is not a valid gzip file: ${(cause as Error).message}`, { cause });
  } finally {
    if (!isGzip) await raw.return();
  }
}

function refuseOversize(name: string, bytes: number): void {
  if (bytes <= 1024 ** 3) return;
  throw new DataError(`${name} is larger than 1 GB, the limit for definitions`, {
    hint: 'Check the path, or split the definitions by virtual host.',
  });
}

import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { DataError, Unavailable } from '../errors.js';

type ChunkIterator = AsyncIterator<Uint8Array, unknown>;

/**
 * Opens definitions from a file or else stdin, decompressing gzip. Returns a function that streams them once. Throws
 * DataError with rabbitmqctl's messages and exit codes if the input does not start like definitions.
 */
export async function openDefinitions(
  file: string | undefined,
  stdin: () => AsyncIterable<Uint8Array>,
): Promise<() => AsyncGenerator<Uint8Array, void>> {
  const raw = (file === undefined ? stdin() : await openFile(file))[Symbol.asyncIterator]();
  const magic = await readAtLeast(raw, 2);
  if (magic.length === 0) {
    throw emptyInputError(file);
  }
  const gzip = magic[0] === 0x1f && magic[1] === 0x8b;
  const chunks = gzip ? decompress(prependChunk(magic, raw), file ?? 'stdin') : prependChunk(magic, raw);
  const first = await readAtLeast(chunks, 1, isVisible);
  if (first.find(isVisible) !== openBrace) throw await notAnObjectError(first, chunks);
  let consumed = false;
  return async function* () {
    // A retry is safe only if nothing was sent; otherwise the remainder would be taken for the whole input.
    if (consumed) throw new Unavailable('the definitions were only partly sent', { reached: true });
    consumed = true;
    yield* prependChunk(first, chunks);
  };
}

/** Like `openDefinitions`, for Erlang's external term format: reads the whole input and converts it to JSON. */
export async function openTermDefinitions(
  file: string | undefined,
  stdin: () => AsyncIterable<Uint8Array>,
): Promise<() => AsyncGenerator<Uint8Array, void>> {
  const { externalTermJson } = await import('../format/erlang/external-term-json.js');
  const chunks: Uint8Array[] = [];
  for await (const chunk of file === undefined ? stdin() : await openFile(file)) chunks.push(chunk);
  if (chunks.length === 0) throw emptyInputError(file);
  try {
    const json = Buffer.from(externalTermJson(Buffer.concat(chunks)));
    return async function* () {
      yield json;
    };
  } catch (cause) {
    throw deserialiseError(cause, 'Erlang term format');
  }
}

async function openFile(file: string): Promise<AsyncIterable<Uint8Array>> {
  try {
    if ((await stat(file)).isDirectory()) throw new DataError(`Path ${file} is a directory`);
    const stream = createReadStream(file);
    await new Promise((resolve, reject) => stream.once('open', resolve).once('error', reject));
    return stream;
  } catch (cause) {
    if (cause instanceof DataError) throw cause;
    throw new DataError(`${file} cannot be read: ${(cause as NodeJS.ErrnoException).code}`, { cause });
  }
}

async function* decompress(raw: AsyncIterable<Uint8Array>, name: string): AsyncGenerator<Uint8Array, void> {
  try {
    yield* pipeline(Readable.from(raw), createGunzip(), () => {}) as AsyncIterable<Uint8Array>;
  } catch (cause) {
    throw new DataError(`${name} is not a valid gzip file: ${(cause as Error).message}`, { cause });
  }
}

const emptyInputError = (file: string | undefined): DataError =>
  new DataError(file === undefined ? 'Standard input is empty' : `File ${file} is zero-sized`);

/** Reads until at least `count` bytes match `matches`, or to the end. */
async function readAtLeast(
  chunks: ChunkIterator,
  count: number,
  matches = (_byte: number) => true,
): Promise<Uint8Array> {
  const read: Uint8Array[] = [];
  for (let found = 0; found < count; ) {
    const { value, done } = await chunks.next();
    if (done) break;
    read.push(value);
    found += value.filter(matches).length;
  }
  return Buffer.concat(read);
}

async function* prependChunk(first: Uint8Array, rest: ChunkIterator): AsyncGenerator<Uint8Array, void> {
  try {
    yield first;
    for (let chunk = await rest.next(); !chunk.done; chunk = await rest.next()) yield chunk.value;
  } finally {
    await rest.return?.();
  }
}

/** rabbitmqctl crashes on JSON that is not an object. */
async function notAnObjectError(first: Uint8Array, chunks: ChunkIterator): Promise<DataError> {
  const text = Buffer.concat([first, await readAtLeast(chunks, 1_000_000)]).toString();
  try {
    JSON.parse(text);
  } catch (cause) {
    return deserialiseError(cause);
  }
  return new DataError('definitions must be a JSON object', { exitCode: 70 });
}

/** rabbitmqctl's error for unparsable input. */
export const deserialiseError = (cause?: unknown, format = 'JSON'): DataError =>
  new DataError(`Failed to deserialise input (format: ${format})`, {
    ...(cause instanceof Error ? { hint: cause.message, cause } : {}),
  });

const [openBrace] = Buffer.from('{');
const blanks = Buffer.from(' \t\r\n');
const isVisible = (byte: number): boolean => !blanks.includes(byte);

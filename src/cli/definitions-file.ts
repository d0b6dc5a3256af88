import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { DataError, Unavailable } from '../errors.js';

type Pieces = AsyncIterator<Uint8Array, unknown>;

/**
 * Opens definitions from a file or else stdin, decompressing gzip. Returns a function that streams them once. Throws
 * DataError with rabbitmqctl's messages and exit codes if the input does not start like definitions.
 */
export async function openDefinitions(
  file: string | undefined,
  stdin: () => AsyncIterable<Uint8Array>,
): Promise<() => AsyncGenerator<Uint8Array, void>> {
  const packed = (file === undefined ? stdin() : await opened(file))[Symbol.asyncIterator]();
  const magic = await next(packed, 2);
  if (magic.length === 0) {
    throw zeroSized(file);
  }
  const gzip = magic[0] === 0x1f && magic[1] === 0x8b;
  const pieces = gzip ? unpacked(all(magic, packed), file ?? 'stdin') : all(magic, packed);
  const first = await next(pieces, 1, isVisible);
  if (first.find(isVisible) !== openBrace) throw await noObject(first, pieces);
  let taken = false;
  return async function* () {
    // A retry is safe only if nothing was sent; otherwise the remainder would be taken for the whole input.
    if (taken) throw new Unavailable('the definitions were only partly sent', { reached: true });
    taken = true;
    yield* all(first, pieces);
  };
}

/** Like `openDefinitions`, for Erlang's external term format: reads the whole input and converts it to JSON. */
export async function openTermDefinitions(
  file: string | undefined,
  stdin: () => AsyncIterable<Uint8Array>,
): Promise<() => AsyncGenerator<Uint8Array, void>> {
  const { externalTermJson } = await import('../format/external-term.js');
  const pieces: Uint8Array[] = [];
  for await (const piece of file === undefined ? stdin() : await opened(file)) pieces.push(piece);
  if (pieces.length === 0) throw zeroSized(file);
  try {
    const json = Buffer.from(externalTermJson(Buffer.concat(pieces)));
    return async function* () {
      yield json;
    };
  } catch (cause) {
    throw notDeserialised(cause, 'Erlang term format');
  }
}

async function opened(file: string): Promise<AsyncIterable<Uint8Array>> {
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

async function* unpacked(packed: AsyncIterable<Uint8Array>, name: string): AsyncGenerator<Uint8Array, void> {
  try {
    yield* pipeline(Readable.from(packed), createGunzip(), () => {}) as AsyncIterable<Uint8Array>;
  } catch (cause) {
    throw new DataError(`${name} is not a valid gzip file: ${(cause as Error).message}`, { cause });
  }
}

const zeroSized = (file: string | undefined): DataError =>
  new DataError(file === undefined ? 'Standard input is empty' : `File ${file} is zero-sized`);

/** Reads until at least `count` bytes match `kind`, or to the end. */
async function next(pieces: Pieces, count: number, kind = (_byte: number) => true): Promise<Uint8Array> {
  const read: Uint8Array[] = [];
  for (let found = 0; found < count; ) {
    const { value, done } = await pieces.next();
    if (done) break;
    read.push(value);
    found += value.filter(kind).length;
  }
  return Buffer.concat(read);
}

async function* all(first: Uint8Array, rest: Pieces): AsyncGenerator<Uint8Array, void> {
  try {
    yield first;
    for (let piece = await rest.next(); !piece.done; piece = await rest.next()) yield piece.value;
  } finally {
    await rest.return?.();
  }
}

/** rabbitmqctl crashes on JSON that is not an object. */
async function noObject(first: Uint8Array, pieces: Pieces): Promise<DataError> {
  const text = Buffer.concat([first, await next(pieces, 1_000_000)]).toString();
  try {
    JSON.parse(text);
  } catch (cause) {
    return notDeserialised(cause);
  }
  return new DataError('definitions must be a JSON object', { exitCode: 70 });
}

/** rabbitmqctl's error for unparsable input. */
export const notDeserialised = (cause?: unknown, format = 'JSON'): DataError =>
  new DataError(`Failed to deserialise input (format: ${format})`, {
    ...(cause instanceof Error ? { hint: cause.message, cause } : {}),
  });

const [openBrace] = Buffer.from('{');
const blanks = Buffer.from(' \t\r\n');
const isVisible = (byte: number): boolean => !blanks.includes(byte);

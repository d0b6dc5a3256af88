import { parseJson } from './json.js';

/** The caller's error factories for a malformed body. */
export interface JsonBodyErrors {
  /** `text` is the unexpected content. */
  notJson(text: string): Error;
  cutShort(): Error;
}

/**
 * Streams a body that must be one JSON object. Throws before the first chunk if it starts with anything else, and after
 * the last if the object is unclosed: a proxy may end a body cleanly but too early.
 */
export function streamJsonObject(
  chunks: AsyncIterable<Uint8Array>,
  errors: JsonBodyErrors,
): AsyncGenerator<Uint8Array, void> {
  return streamJsonValue(chunks, openBrace, new NestingScanner(), errors);
}

/** Streams a body that must be one JSON value starting with `opening`. Yields each chunk after `nesting` has scanned it. */
async function* streamJsonValue(
  chunks: AsyncIterable<Uint8Array>,
  opening: number | undefined,
  nesting: NestingScanner,
  errors: JsonBodyErrors,
): AsyncGenerator<Uint8Array, void> {
  let started = false;
  for await (const chunk of chunks) {
    const first = chunk.find(isNonWhitespace);
    if (!started && first === undefined) continue;
    if (!started && first !== opening) throw errors.notJson(trimmedText(chunk));
    started = true;
    const trailing = nesting.read(chunk);
    if (trailing.some(isNonWhitespace)) throw errors.notJson(trimmedText(trailing));
    yield chunk;
  }
  if (!started) throw errors.notJson('');
  if (!nesting.ended) throw errors.cutShort();
}

/**
 * Parses a JSON array incrementally and yields its elements in batches. Buffers only one chunk and one element. Throws
 * like `streamJsonObject`.
 */
export async function* streamJsonArray(
  chunks: AsyncIterable<Uint8Array>,
  errors: JsonBodyErrors,
): AsyncGenerator<readonly unknown[], void> {
  const nesting = new NestingScanner();
  let pending: Uint8Array[] = [];
  for await (const chunk of streamJsonValue(chunks, openBracket, nesting, errors)) {
    if (nesting.comma === -1) {
      pending.push(chunk);
      continue;
    }
    yield parseBatch(`${decodeChunks([...pending, chunk.subarray(0, nesting.comma)])}]`, errors);
    // Parse the remainder as a new array.
    pending = [openingBracket, chunk.subarray(nesting.comma + 1)];
  }
  yield parseBatch(decodeChunks(pending), errors);
}

const openingBracket = Buffer.from('[');

const decodeChunks = (chunks: readonly Uint8Array[]): string => Buffer.concat(chunks).toString('utf8');

function parseBatch(text: string, errors: JsonBodyErrors): readonly unknown[] {
  try {
    return parseJson(text) as readonly unknown[];
  } catch {
    throw errors.notJson(trimmedText(Buffer.from(text)));
  }
}

/**
 * Tracks the bracket depth of one JSON object or array, ignoring strings. Scanning bytes is safe: the delimiters are
 * ASCII and never part of a multi-byte character.
 */
class NestingScanner {
  ended = false;
  /** Offset of the last top-level comma in the latest chunk, or -1. */
  comma = -1;
  #depth = 0;
  #inString = false;
  #escaped = false;

  /** Scans a chunk and returns the bytes after the end of the JSON value. */
  read(chunk: Uint8Array): Uint8Array {
    this.comma = -1;
    if (this.ended) return chunk;
    // Uses locals and indexing for speed: the input may be hundreds of megabytes.
    let [depth, inString, escaped, comma, at] = [this.#depth, this.#inString, this.#escaped, -1, 0];
    while (at < chunk.length && !this.ended) {
      const byte = chunk[at++];
      if (escaped) escaped = false;
      else if (inString) {
        escaped = byte === backslash;
        inString = byte !== quote;
      } else if (byte === quote) inString = true;
      else if (byte === openBrace || byte === openBracket) depth++;
      else if (byte === closeBrace || byte === closeBracket) this.ended = --depth === 0;
      else if (byte === commaByte && depth === 1) comma = at - 1;
    }
    [this.#depth, this.#inString, this.#escaped, this.comma] = [depth, inString, escaped, comma];
    return chunk.subarray(at);
  }
}

export const [openBrace, openBracket] = Buffer.from('{[');
const [quote, backslash, closeBrace, closeBracket, commaByte] = Buffer.from('"\\}],');
const whitespace = Buffer.from(' \t\r\n');

const isNonWhitespace = (byte: number): boolean => !whitespace.includes(byte);

const trimmedText = (chunk: Uint8Array): string => Buffer.from(chunk).toString('utf8').trim();

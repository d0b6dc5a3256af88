import { parseJson } from './json.ts';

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
  #skipped = 0;

  /** Scans a chunk and returns the bytes after the end of the JSON value. */
  read(chunk: Uint8Array): Uint8Array {
    this.comma = -1;
    if (this.ended) return chunk;
    // Uses locals and indexing for speed: the input may be hundreds of megabytes.
    let depth = this.#depth;
    let inString = this.#inString;
    // After a backslash at the end of a chunk, the next chunk begins with the escaped byte.
    let at = this.#skipped;
    while (at < chunk.length) {
      if (inString) {
        at = endOfString(chunk, at);
        if (at >= chunk.length) break;
        inString = false;
        at++;
        continue;
      }
      const byte = chunk[at++];
      if (byte === quote) inString = true;
      else if (byte === openBrace || byte === openBracket) depth++;
      else if (byte === commaByte && depth === 1) this.comma = at - 1;
      else if ((byte === closeBrace || byte === closeBracket) && --depth === 0) {
        this.ended = true;
        break;
      }
    }
    this.#depth = depth;
    this.#inString = inString;
    this.#skipped = Math.max(0, at - chunk.length);
    return chunk.subarray(at);
  }
}

/** Returns the offset of the closing quote, or an offset past the chunk. */
function endOfString(chunk: Uint8Array, start: number): number {
  let at = start;
  while (at < chunk.length) {
    const byte = chunk[at];
    if (byte === 0x22) break;
    at += byte === 0x5c ? 2 : 1;
  }
  return at;
}

export const [openBrace, openBracket] = Buffer.from('{[');
const [quote, closeBrace, closeBracket, commaByte] = Buffer.from('"}],');
const whitespace = Buffer.from(' \t\r\n');

const isNonWhitespace = (byte: number): boolean => !whitespace.includes(byte);

const trimmedText = (chunk: Uint8Array): string => Buffer.from(chunk).toString('utf8').trim();

/**
 * Tracks the bracket depth of one JSON object or array, ignoring strings. Scanning bytes is safe: the delimiters are
 * ASCII and never part of a multi-byte character.
 */
export class NestingScanner {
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

export const isNonWhitespace = (byte: number): boolean => !whitespace.includes(byte);

export const trimmedText = (chunk: Uint8Array): string => Buffer.from(chunk).toString('utf8').trim();

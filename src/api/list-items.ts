import { parseJson } from './json.js';
import { NestingScanner, openBracket, trimmedText } from './nesting.js';
import { type JsonBodyErrors, streamJsonValue } from './whole-object.js';

/**
 * Parses a JSON array incrementally and yields its elements in batches. Buffers only one chunk and one element. Throws
 * like `wholeObject`.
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

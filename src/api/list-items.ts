import { parseJson } from './json.js';
import { Nesting, openBracket, visibleText } from './nesting.js';
import { type Faults, whole } from './whole-object.js';

/**
 * Parses a JSON array incrementally and yields its elements in batches. Buffers only one chunk and one element. Throws
 * like `wholeObject`.
 */
export async function* listItems(
  chunks: AsyncIterable<Uint8Array>,
  faults: Faults,
): AsyncGenerator<readonly unknown[], void> {
  const nesting = new Nesting();
  let held: Uint8Array[] = [];
  for await (const chunk of whole(chunks, openBracket, nesting, faults)) {
    if (nesting.comma === -1) {
      held.push(chunk);
      continue;
    }
    yield parse(`${textOf([...held, chunk.subarray(0, nesting.comma)])}]`, faults);
    // Parse the remainder as a new array.
    held = [openingBracket, chunk.subarray(nesting.comma + 1)];
  }
  yield parse(textOf(held), faults);
}

const openingBracket = Buffer.from('[');

const textOf = (chunks: readonly Uint8Array[]): string => Buffer.concat(chunks).toString('utf8');

function parse(text: string, faults: Faults): readonly unknown[] {
  try {
    return parseJson(text) as readonly unknown[];
  } catch {
    throw faults.notJson(visibleText(Buffer.from(text)));
  }
}

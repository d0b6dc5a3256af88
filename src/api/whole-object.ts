import { isVisible, Nesting, openBrace, visibleText } from './nesting.js';

/** The caller's error factories for a malformed body. */
export interface Faults {
  /** `text` is the unexpected content. */
  notJson(text: string): Error;
  cutShort(): Error;
}

/**
 * Streams a body that must be one JSON object. Throws before the first chunk if it starts with anything else, and after
 * the last if the object is unclosed: a proxy may end a body cleanly but too early.
 */
export function wholeObject(chunks: AsyncIterable<Uint8Array>, faults: Faults): AsyncGenerator<Uint8Array, void> {
  return whole(chunks, openBrace, new Nesting(), faults);
}

/** Streams a body that must be one JSON value starting with `opening`. Yields each chunk after `nesting` has scanned it. */
export async function* whole(
  chunks: AsyncIterable<Uint8Array>,
  opening: number | undefined,
  nesting: Nesting,
  faults: Faults,
): AsyncGenerator<Uint8Array, void> {
  let begun = false;
  for await (const chunk of chunks) {
    const first = chunk.find(isVisible);
    if (!begun && first === undefined) continue;
    if (!begun && first !== opening) throw faults.notJson(visibleText(chunk));
    begun = true;
    const beyond = nesting.read(chunk);
    if (beyond.some(isVisible)) throw faults.notJson(visibleText(beyond));
    yield chunk;
  }
  if (!begun) throw faults.notJson('');
  if (!nesting.ended) throw faults.cutShort();
}

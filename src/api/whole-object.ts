import { isNonWhitespace, NestingScanner, openBrace, trimmedText } from './nesting.js';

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
export async function* streamJsonValue(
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

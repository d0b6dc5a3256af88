import type { Result } from '../format/result.js';

/** Prints a file's text unchanged on stdout. */
export const fileResult = (text: string): Result => ({
  kind: 'bytes',
  chunks: (async function* () {
    yield Buffer.from(text);
  })(),
});

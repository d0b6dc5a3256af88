import { partialLineBuffer } from './open-line.js';
import { visibleOutput } from './visible.js';

/** Converts bytes to text that is safe for a terminal. Use one per stream. */
export interface TerminalFilter {
  /** Adds a chunk and returns the text that is ready to write. */
  take(chunk: Uint8Array): string;
  /** Returns the remaining text at the end of the stream. */
  end(): string;
}

/** Keeps bold, colours and boxes, and escapes all other control characters. Invalid UTF-8 becomes `\ufffd`. */
export function terminalFilter(): TerminalFilter {
  const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
  const line = partialLineBuffer(/[\x1b\r]/);
  return {
    take: (chunk) => visibleOutput(line.take(decoder.decode(chunk, { stream: true }))),
    end: () => visibleOutput(line.take(decoder.decode()) + line.end()),
  };
}

/** Buffers streamed text so that certain sequences are not split between chunks. */
export interface PartialLineBuffer {
  /** Adds a chunk and returns the text that is ready for processing. */
  take(text: string): string;
  /** Returns the remaining text at the end of the stream. */
  end(): string;
}

/** Holds back an unterminated line from the first match of `sign`, because the rest of the sequence may still arrive. */
export function partialLineBuffer(sign: RegExp): PartialLineBuffer {
  let held: string[] = [];
  const release = (): string => {
    const text = held.join('');
    held = [];
    return text;
  };
  return {
    take(text) {
      const start = text.lastIndexOf('\n') + 1;
      if (held.length > 0 && start === 0) {
        held.push(text);
        return '';
      }
      const found = text.slice(start).search(sign);
      if (found === -1) return release() + text;
      const ready = release() + text.slice(0, start + found);
      held.push(text.slice(start + found));
      return ready;
    },
    end: release,
  };
}

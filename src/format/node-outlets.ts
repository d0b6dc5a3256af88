import type { Outlet } from './outlet.js';

/** Forwards complete lines, each with the prefix. `end` flushes an unterminated last line. */
export function prefixedOutlet(target: Outlet, prefix: string): Outlet & { end(): Promise<void> } {
  const prefixBytes = Buffer.from(prefix);
  let partialLine: Buffer[] = [];
  return {
    terminal: target.terminal,
    gone: target.gone,
    get closed() {
      return target.closed;
    },
    write(chunk) {
      // Copy the chunk, because the writer may reuse it.
      const bytes = Buffer.from(chunk);
      const end = bytes.lastIndexOf(lineEnd) + 1;
      const lines = end === 0 ? Buffer.alloc(0) : Buffer.concat([...partialLine, bytes.subarray(0, end)]);
      if (end > 0) partialLine = [];
      if (end < bytes.length) partialLine.push(bytes.subarray(end));
      return target.write(prefixLines(lines, prefixBytes));
    },
    async end() {
      if (partialLine.length > 0) await target.write(Buffer.concat([prefixBytes, ...partialLine, Buffer.of(lineEnd)]));
    },
  };
}

/** Returns an outlet that buffers its output in memory. */
export function memoryOutlet({ gone }: Pick<Outlet, 'gone'>): Outlet & { text(): string } {
  const chunks: Buffer[] = [];
  return {
    terminal: false,
    gone,
    closed: false,
    async write(chunk) {
      chunks.push(Buffer.from(chunk));
    },
    text: () => Buffer.concat(chunks).toString('utf8'),
  };
}

const lineEnd = 0x0a;

/** Works on bytes: a tool need not print UTF-8. */
function prefixLines(lines: Buffer, prefix: Buffer): Buffer {
  const parts: Buffer[] = [];
  for (let start = 0; start < lines.length; ) {
    const end = lines.indexOf(lineEnd, start) + 1;
    parts.push(prefix, lines.subarray(start, end));
    start = end;
  }
  return Buffer.concat(parts);
}

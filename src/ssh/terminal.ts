import type { Readable, Writable } from 'node:stream';
import { isWindows } from '../system/platform.ts';

/** The local terminal's properties, as sent to the remote side. */
export interface TerminalSize {
  readonly term: string;
  readonly columns: number;
  readonly rows: number;
}

/** Returns the current terminal size, or 80 by 24 if stdout is not a terminal. */
export function terminalSize(): TerminalSize {
  const { columns = 80, rows = 24 } = localStream('stdout');
  return { term: process.env.TERM || (isWindows ? 'xterm' : 'dumb'), columns, rows };
}

/** A stream that may be a terminal: process.stdin. */
type Keyboard = Readable & { readonly isTTY?: boolean; setRawMode?: (raw: boolean) => unknown };

/**
 * Forwards raw keystrokes, including Ctrl-C, and window size changes to the remote side.
 * @returns a function that restores the local terminal.
 */
export function attachTerminal(
  remote: Writable,
  resize: (size: TerminalSize) => void,
  keyboard: Keyboard = process.stdin,
): () => void {
  const raw = keyboard.isTTY === true;
  if (raw) keyboard.setRawMode?.(true);
  const forward = (chunk: Uint8Array) => {
    if (remote.writable) remote.write(chunk);
  };
  // The remote side has a terminal, so send a pipe's EOF as Ctrl-D.
  const end = () => forward(Buffer.from([4]));
  const onResize = () => resize(terminalSize());
  keyboard.on('data', forward);
  keyboard.on('end', end);
  localStream('stdout').on('resize', onResize);
  keyboard.resume();
  return () => {
    keyboard.off('data', forward);
    keyboard.off('end', end);
    process.stdout.off('resize', onResize);
    keyboard.pause();
    if (raw) keyboard.setRawMode?.(false);
  };
}

/** Writes remote output to the local terminal, with backpressure. */
export function writeToTerminal(stream: 'stdout' | 'stderr', chunk: Uint8Array): Promise<void> | undefined {
  const local = localStream(stream);
  if (local.write(chunk)) return undefined;
  return new Promise((resolve) => local.once('drain', resolve));
}

/** Returns stdout or stderr and ensures that it has an error listener, so that a closed reader cannot crash the process. */
export function localStream(name: 'stdout' | 'stderr'): NodeJS.WriteStream {
  const stream = process[name];
  return stream.listenerCount('error') > 0 ? stream : stream.on('error', () => {});
}

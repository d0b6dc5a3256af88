import type { Writable } from 'node:stream';
import type { OutStream } from '../format/outlet.js';
import type { Screen } from './context.js';
import type { Outside } from './outside.js';

/** A full-screen session. Closing it restores the terminal's previous contents. */
export interface FullScreen extends Screen {
  /** stdin is a terminal, too. */
  readonly keyboard: boolean;
  /** Resolves once the text is written. */
  write(text: string): Promise<void>;
  close(): void;
}

export interface FullScreenEvents {
  /** Receives raw keyboard input, including Ctrl-C. */
  typed(text: string): void;
  resized(): void;
  /** Called when the terminal is lost. */
  gone(): void;
}

/**
 * Switches to the alternate screen with a hidden cursor and raw input. Restores the terminal on `close` and on any exit
 * except SIGKILL. Returns undefined if stdout is not a terminal or is a dumb one.
 */
export function openFullScreen(outside: Outside, events: FullScreenEvents): FullScreen | undefined {
  const { stdin, env } = outside;
  const stdout = outside.stdout as Writable & OutStream;
  if (stdout.isTTY !== true || !env.TERM || env.TERM === 'dumb') return undefined;
  const keyboard = stdin as typeof stdin & { setRawMode?: (raw: boolean) => void };
  const isTyped = keyboard.isTTY === true && keyboard.setRawMode !== undefined;
  const typed = (chunk: Buffer | string) => events.typed(chunk.toString());
  let open = true;
  const leave = () => {
    if (!open) return;
    open = false;
    stdout.write(`${wrap}${showCursor}${usualScreen}`);
  };
  stdout.write(`${otherScreen}${hideCursor}${noWrap}`);
  // A crash skips `finally` blocks. Terminal writes are synchronous, so they work on exit.
  process.once('exit', leave);
  stdout.on('resize', events.resized).once('error', events.gone);
  if (isTyped) {
    keyboard.setRawMode?.(true);
    keyboard.on('error', isGone).on('data', typed).resume();
  }
  return {
    keyboard: isTyped,
    columns: () => stdout.columns || 80,
    rows: () => stdout.rows || 24,
    write: (text) => new Promise((resolve) => stdout.write(text, () => resolve())),
    close: () => {
      process.off('exit', leave);
      stdout.off('resize', events.resized).off('error', events.gone);
      if (isTyped) {
        keyboard.off('data', typed).pause();
        keyboard.setRawMode?.(false);
      }
      leave();
    },
  };
}

/** Ignores the EIO, possibly delayed, from resetting a hung-up terminal. The collected data must still be written. */
const isGone = (): void => {};

const otherScreen = '\x1b[?1049h';
const usualScreen = '\x1b[?1049l';
const hideCursor = '\x1b[?25l';
const showCursor = '\x1b[?25h';
/** Keeps a long line from shifting the others while the window shrinks. */
const noWrap = '\x1b[?7l';
const wrap = '\x1b[?7h';

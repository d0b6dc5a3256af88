import type { Writable } from 'node:stream';
import type { OutStream } from '../../format/outlet.ts';
import { isWindows } from '../../system/platform.ts';
import type { CliProcess, Screen } from './process.ts';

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
export function openFullScreen(
  proc: CliProcess,
  events: FullScreenEvents,
  windows = isWindows,
): FullScreen | undefined {
  const { stdin, env } = proc;
  const stdout = proc.stdout as Writable & OutStream;
  // A console of Windows has no TERM.
  if (stdout.isTTY !== true || !(env.TERM || windows) || env.TERM === 'dumb') return undefined;
  const keyboard = stdin as typeof stdin & { setRawMode?: (raw: boolean) => void };
  const hasKeyboard = keyboard.isTTY === true && keyboard.setRawMode !== undefined;
  const onInput = (chunk: Buffer | string) => events.typed(chunk.toString());
  let open = true;
  const restore = () => {
    if (!open) return;
    open = false;
    stdout.write(`${wrap}${showCursor}${mainScreen}`);
  };
  stdout.write(`${alternateScreen}${hideCursor}${noWrap}`);
  // A crash skips `finally` blocks. Terminal writes are synchronous, so they work on exit.
  process.once('exit', restore);
  stdout.on('resize', events.resized).once('error', events.gone);
  if (hasKeyboard) {
    keyboard.setRawMode?.(true);
    keyboard.on('error', ignoreError).on('data', onInput).resume();
  }
  return {
    keyboard: hasKeyboard,
    columns: () => stdout.columns || 80,
    rows: () => stdout.rows || 24,
    write: (text) => new Promise((resolve) => stdout.write(text, () => resolve())),
    close: () => {
      process.off('exit', restore);
      stdout.off('resize', events.resized).off('error', events.gone);
      if (hasKeyboard) {
        keyboard.off('data', onInput).pause();
        keyboard.setRawMode?.(false);
      }
      restore();
    },
  };
}

/** Ignores the EIO, possibly delayed, from resetting a hung-up terminal. The collected data must still be written. */
const ignoreError = (): void => {};

const alternateScreen = '\x1b[?1049h';
const mainScreen = '\x1b[?1049l';
const hideCursor = '\x1b[?25l';
const showCursor = '\x1b[?25h';
/** Keeps a long line from shifting the others while the window shrinks. */
const noWrap = '\x1b[?7l';
const wrap = '\x1b[?7h';

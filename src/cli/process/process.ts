import { readFileSync } from 'node:fs';
import type { Readable } from 'node:stream';
import type { LocalMachine } from '../../config/addresses.ts';
import type { OutStream } from '../../format/outlet.ts';
import { isWindows } from '../../system/platform.ts';

/** The process as the command pipeline sees it. Tests pass a fake. */
export interface CliProcess {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly stdin: Readable & { readonly isTTY?: boolean };
  /** Whether stdin is a terminal, if known without opening it. */
  readonly stdinIsTerminal?: boolean;
  /** A Writable when it is a terminal. */
  readonly stdout: OutStream;
  readonly stderr: OutStream;
  /** Overrides the detected local machine. */
  readonly machine?: LocalMachine;
  /** All command names, for completion. */
  readonly commands?: readonly string[];
  /** Aborted by Ctrl-C and TERM. */
  readonly signal: AbortSignal;
  /**
   * Lets a signal end the process although work is left, and from `after` ms on also within a computation. The returned
   * function says that the command has ended.
   */
  endSoonOnSignal?(after: number): () => void;
  /** Only the npm package has it: its code is in many files, which an update or a removal takes away. */
  loadAllCode?(): void;
}

/** The terminal size, read on each call because the window may be resized. */
export interface Screen {
  columns(): number;
  rows(): number;
}

/** Returns `proc` with overrides. Keeps stdin lazy; a spread (`...proc`) would open it immediately. */
export const overrideProcess = (proc: CliProcess, overrides: Partial<CliProcess>): CliProcess =>
  Object.assign(Object.create(proc) as CliProcess, overrides);

/**
 * Returns a process whose signal also aborts on SIGHUP, so that the collected data is still written. `leave` removes
 * the handler and re-raises a received SIGHUP. Does nothing under `nohup`, which is detected from the kernel's `status`
 * file.
 */
export function abortOnHangUp(
  proc: CliProcess,
  status = '/proc/self/status',
): { readonly proc: CliProcess; leave(): void } {
  if (isHangUpIgnored(status)) return { proc, leave: () => {} };
  const hungUp = new AbortController();
  // A second SIGHUP (the shell sends one besides the kernel's) must not kill the process during writing.
  const end = () => hungUp.abort();
  process.on('SIGHUP', end);
  return {
    proc: overrideProcess(proc, { signal: AbortSignal.any([proc.signal, hungUp.signal]) }),
    leave: () => {
      process.off('SIGHUP', end);
      // On a normal exit Node resets the terminal, and dumps core if it is gone.
      if (hungUp.signal.aborted) process.kill(process.pid, isWindows ? 'SIGTERM' : 'SIGHUP');
    },
  };
}

/** True if the process was started with SIGHUP ignored. Node resets this at startup; the standalone executable does not. */
function isHangUpIgnored(status: string): boolean {
  try {
    const [, last = '0'] = /^SigIgn:.*(\w)$/m.exec(readFileSync(status, 'utf8')) ?? [];
    return Number.parseInt(last, 16) % 2 === 1;
  } catch {
    return false;
  }
}

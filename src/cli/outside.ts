import type { Readable } from 'node:stream';
import type { Machine } from '../config/node-name.js';
import type { OutStream } from '../format/outlet.js';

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
  readonly machine?: Machine;
  /** All command names, for completion. */
  readonly commands?: readonly string[];
  /** Aborted by Ctrl-C and TERM. */
  readonly signal: AbortSignal;
}

/** Returns `proc` with overrides. Keeps stdin lazy; a spread (`...outside`) would open it immediately. */
export const overrideProcess = (proc: CliProcess, overrides: Partial<CliProcess>): CliProcess =>
  Object.assign(Object.create(proc) as CliProcess, overrides);

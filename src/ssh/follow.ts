import type { Readable, Writable } from 'node:stream';
import { CliError, Interrupted, TimedOut } from '../errors.js';
import { StderrCollector, StdoutCollector } from './collected.js';
import type { KillSignal } from './ending.js';
import type { Output, RunOptions } from './host.js';
import type { CommandLimits } from './limits.js';

/** A program that was started, wherever it runs. */
export interface StartedProcess {
  /** Undefined if the program shares rabbitctl's terminal. */
  readonly streams:
    | { readonly stdin: Writable | null; readonly stdout: Readable; readonly stderr: Readable }
    | undefined;
  /** The exit code, 128 + n for signal n. Rejects with Unavailable if the connection is lost. */
  readonly exited: Promise<number>;
  /** Signals the process group. Resolves once the signal is sent; `exited` reports the exit. */
  end(signal: KillSignal): Promise<void>;
  /** Detaches from the program. */
  abandon(): void;
}

/** Delay in ms between TERM and KILL, and between KILL and detaching. */
const gracePeriod = 3000;

/**
 * Waits for a started program: writes stdin, reads the output, and enforces the deadline and the abort signal.
 * @throws TimedOut, Interrupted (both terminate the program), Unavailable (connection lost, or too much output), and
 * errors of `onOutput`.
 */
export async function follow(started: StartedProcess, options: RunOptions, limits: CommandLimits): Promise<Output> {
  const collected = { stdout: new StdoutCollector(limits.what), stderr: new StderrCollector() };
  const take = (stream: 'stdout' | 'stderr') => (chunk: Uint8Array) => {
    if (options.onOutput) return options.onOutput(stream, chunk);
    collected[stream].take(chunk);
  };
  const reading = Promise.all([
    drain(started.streams?.stdout, take('stdout')),
    drain(started.streams?.stderr, take('stderr')),
  ]);
  if (started.streams && !options.terminal) writeInput(started.streams.stdin, options.input);
  const finished = Promise.all([started.exited, reading]);
  try {
    const [code] = await limits.race(finished);
    return { stdout: collected.stdout.text, stderr: collected.stderr.text, code, seconds: limits.seconds };
  } catch (error) {
    throw (await terminate(started)) ? error : withStillRunningHint(error);
  }
}

/** Sends TERM, then KILL after a grace period, then detaches in any case. Returns whether the program exited. */
async function terminate(started: StartedProcess): Promise<boolean> {
  // Discard unread output, which could block the exit.
  for (const stream of [started.streams?.stdout, started.streams?.stderr]) stream?.removeAllListeners('data').resume();
  const exited = started.exited.then(
    () => true,
    () => true,
  );
  for (const signal of ['TERM', 'KILL'] as const) {
    if (await settlesWithin(0, exited)) break;
    const ending = started.end(signal);
    await settlesWithin(gracePeriod, Promise.all([ending, exited]));
    // The leader may exit before the rest of its group. Terminating the rest takes longer on a busy host.
    if (await settlesWithin(0, exited)) await settlesWithin(2 * gracePeriod, ending);
  }
  const hasExited = await settlesWithin(0, exited);
  started.abandon();
  return hasExited;
}

/** Adds a hint that the program may still run: if sudo started it as another user, only sudo can kill it. */
function withStillRunningHint(error: unknown): unknown {
  // The existing hint says that the program never started.
  if (error instanceof CliError && error.hint !== undefined) return error;
  const facts = {
    cause: error,
    hint: 'The command could not be stopped and may still be running. To stop a process owned by rabbitmq, sudo must allow /usr/bin/kill as that user.',
  };
  if (error instanceof TimedOut) return new TimedOut(error.message, facts);
  return error instanceof Interrupted ? new Interrupted(error.message, facts) : error;
}

function writeInput(stdin: Writable | null, input: string | Uint8Array | undefined): void {
  stdin?.on('error', () => {}); // the program may exit without reading stdin; its exit code decides
  stdin?.end(input ?? '');
}

/** Passes each chunk to `take`, with backpressure. */
function drain(
  stream: Readable | undefined,
  take: (chunk: Uint8Array) => void | Promise<void>,
): Promise<void> | undefined {
  if (stream === undefined) return undefined;
  return new Promise((resolve, reject) => {
    let taking: Promise<void> | undefined;
    stream.on('data', (chunk: Uint8Array) => {
      try {
        taking = take(chunk) ?? undefined;
      } catch (error) {
        return reject(error);
      }
      if (taking === undefined) return;
      stream.pause();
      taking.then(() => stream.resume(), reject);
    });
    stream.once('error', reject);
    // The stream may end while `take` still handles the last chunk.
    stream.once('end', () => (taking ?? Promise.resolve()).then(() => resolve(), reject));
    stream.once('close', () => (taking ?? Promise.resolve()).then(() => resolve(), reject));
  });
}

/** Whether `work` settles within `time` ms. */
async function settlesWithin(time: number, work: Promise<unknown>): Promise<boolean> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<false>((resolve) => {
    timer = setTimeout(() => resolve(false), time);
  });
  const settled = work.then(
    () => true,
    () => true,
  );
  const result = await Promise.race([settled, timeout]);
  clearTimeout(timer);
  return result;
}

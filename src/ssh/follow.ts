import type { Readable, Writable } from 'node:stream';
import { CliError, Interrupted, TimedOut, Unavailable } from '../errors.ts';
import type { ExecOptions, Output } from './host.ts';
import type { KillSignal } from './kill.ts';
import type { CommandLimits } from './limits.ts';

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
export async function follow(started: StartedProcess, options: ExecOptions, limits: CommandLimits): Promise<Output> {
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
    beingEnded++;
    throw (await terminate(started).finally(() => beingEnded--)) ? error : withStillRunningHint(error);
  }
}

let beingEnded = 0;

/** True while a program gets TERM or KILL. The process must not exit before that is done. */
export const isEndingPrograms = (): boolean => beingEnded > 0;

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
  // After `end`, ssh2 would not close the channel until the program has read all input.
  if (input?.length) stdin?.write(input, () => stdin.end());
  else stdin?.end();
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

/** Maximum bytes of stdout to collect. Longer output is not a plausible answer and would not fit into a Node.js string. */
export const maxStdoutBytes = 256 * 1024 * 1024;

/** Bytes kept from each end of stderr. */
export const keptStderrBytes = 64 * 1024;

/** Collects stdout and throws Unavailable above the limit. `who` is the subject of "… printed more than 256 MiB". */
export class StdoutCollector {
  readonly #chunks: Uint8Array[] = [];
  readonly #who: string;
  #length = 0;

  constructor(who: string) {
    this.#who = who;
  }

  take(chunk: Uint8Array): void {
    this.#length += chunk.length;
    if (this.#length > maxStdoutBytes)
      throw new Unavailable(`${this.#who} printed more than ${maxStdoutBytes / 1024 / 1024} MiB and was terminated`, {
        reached: true,
      });
    this.#chunks.push(chunk);
  }

  get text(): string {
    return Buffer.concat(this.#chunks).toString('utf8');
  }
}

/** Collects stderr, keeping only the start and end of long output. */
export class StderrCollector {
  readonly #first: Uint8Array[] = [];
  readonly #last: Uint8Array[] = [];
  #firstLength = 0;
  #lastLength = 0;
  #leftOut = 0;

  take(chunk: Uint8Array): void {
    const room = keptStderrBytes - this.#firstLength;
    if (room > 0) {
      this.#first.push(chunk.subarray(0, room));
      this.#firstLength += Math.min(room, chunk.length);
    }
    const rest = chunk.subarray(Math.max(0, room));
    if (rest.length === 0) return;
    this.#last.push(rest);
    this.#lastLength += rest.length;
    // Drop whole chunks to avoid copying.
    while (this.#lastLength - (this.#last[0]?.length ?? 0) >= keptStderrBytes) {
      const dropped = this.#last.shift()?.length ?? 0;
      this.#lastLength -= dropped;
      this.#leftOut += dropped;
    }
  }

  get text(): string {
    const gap = this.#leftOut === 0 ? [] : [Buffer.from(`\n… ${this.#leftOut} bytes omitted …\n`)];
    return Buffer.concat([...this.#first, ...gap, ...this.#last]).toString('utf8');
  }
}

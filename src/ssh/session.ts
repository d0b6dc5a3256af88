import { constants } from 'node:os';
import type { Readable, Writable } from 'node:stream';
import { Unavailable } from '../errors.ts';
import { commandLine } from '../text/quote.ts';
import type { CommandOutputFilter } from './command-output.ts';
import type { StartedProcess } from './follow.ts';
import { killArgv } from './kill.ts';
import type { TerminalSize } from './terminal.ts';

/** The part of ssh2's channel that a command needs. */
export interface SessionChannel extends Writable, Pick<Readable, 'resume'> {
  readonly stderr: Readable;
  /** Its `state` shows whether the remote side has ended its output. */
  readonly incoming: unknown;
  close(): void;
  signal(name: string): void;
  setWindow(rows: number, columns: number, height: number, width: number): void;
}

/** A command that runs on a channel. */
export interface Session {
  readonly channel: SessionChannel & Readable;
  readonly exited: Promise<number | undefined>;
}

export interface SessionContext {
  /** For messages. */
  readonly hostName: string;
  /** Extracts the command's own output. Undefined on a terminal, which shows everything. */
  readonly filter: CommandOutputFilter | undefined;
  /** Returns an error if the connection was lost during the command. */
  readonly lostError: () => Unavailable | undefined;
  /** Runs a shell command in a second session and waits for it. */
  readonly runInNewSession: (line: string) => Promise<void>;
}

/** Adapts a command on an open channel for `follow`. */
export function adaptSession({ channel, exited }: Session, context: SessionContext): StartedProcess {
  const { filter } = context;
  filter?.readFrom(channel, channel.stderr);
  let stopWaiting = () => {};
  const neverStarted = new Promise<never>((_resolve, reject) => {
    stopWaiting = () => reject(new Unavailable(`${context.hostName}: the command did not start`, { reached: true }));
  });
  neverStarted.catch(() => {});
  return {
    streams: { stdin: channel, stdout: filter?.stdout ?? channel, stderr: filter?.stderr ?? channel.stderr },
    exited: Promise.race([requireExitCode(exited, context), neverStarted]),
    async end(signal) {
      if (filter === undefined) return channel.close(); // sshd hangs up the terminal: everything on it gets HUP
      const ids = await filter.waitForIds();
      if (ids === undefined) {
        channel.signal(signal);
        // The command has not started, and cannot start once its output is closed. Do not wait for a remote process
        // that holds the channel open.
        channel.close();
        return stopWaiting();
      }
      try {
        await context.runInNewSession(commandLine(killArgv(ids, signal)));
      } catch {
        channel.signal(signal); // no second channel is available; sshd since 7.9 does this itself, without sudo
      }
    },
    abandon() {
      channel.resume();
      channel.stderr.resume();
      channel.close();
    },
  };
}

/** Sends the new window size to the remote side. */
export function resize(channel: SessionChannel, { rows, columns }: TerminalSize): void {
  channel.setWindow(rows, columns, 0, 0);
}

/**
 * Resolves to the exit code, 128 + n for signal n. Resolves to undefined if the channel closes without one or is cut
 * before EOF, so output may be missing. The `onLoss` callbacks must run on connection loss, before ssh2 closes its
 * channels. Call this synchronously on receiving the channel: a fast server sends the exit code at once.
 */
export function channelExit(channel: SessionChannel, onLoss: Set<() => void>): Promise<number | undefined> {
  return new Promise((resolve) => {
    let code: number | undefined;
    let wasTruncated = false;
    // A slow reader sees EOF late, so check whether EOF had arrived when the connection was lost.
    const checkEof = () => {
      wasTruncated = (channel.incoming as { readonly state: string }).state === 'open';
    };
    onLoss.add(checkEof);
    channel.once('exit', (status: number | null, signal?: string) => {
      code = status ?? 128 + signalNumber(signal);
    });
    channel.once('close', () => {
      onLoss.delete(checkEof);
      resolve(wasTruncated ? undefined : code);
    });
  });
}

async function requireExitCode(
  exited: Promise<number | undefined>,
  { hostName, lostError: cut }: SessionContext,
): Promise<number> {
  const code = await exited;
  if (code !== undefined) return code;
  const closed = `${hostName} closed the command's channel without an exit code`;
  throw cut() ?? new Unavailable(closed, { reached: true, hint: mayHaveRunHint });
}

/** Hint for a connection lost during a command. */
export const mayHaveRunHint = 'The command may have run partly or completely. Check before you retry.';

/** Returns the number of a signal such as `SIGTERM`, or 0 if this system does not know the name. */
function signalNumber(name: string | undefined): number {
  return (constants.signals as Record<string, number | undefined>)[name ?? ''] ?? 0;
}

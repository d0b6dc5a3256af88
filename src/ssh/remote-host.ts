import type { Duplex } from 'node:stream';
import { Unavailable } from '../errors.ts';
import { commandLine } from '../text/quote.ts';
import { CommandOutputFilter } from './command-output.ts';
import { ChannelRefused, sessionRefused, tunnelRefused } from './connect-failures.ts';
import type { Connection } from './connection.ts';
import { follow, type StartedProcess } from './follow.ts';
import type { ExecOptions, Host, Output } from './host.ts';
import { CommandLimits, StartWatchdog, trySshHint } from './limits.ts';
import { commandName, redactedLine } from './redact.ts';
import { Semaphore } from './semaphore.ts';
import { adaptSession, mayHaveRunHint, resize, type Session } from './session.ts';
import { attachTerminal, type TerminalSize, terminalSize, writeToTerminal } from './terminal.ts';

/** One less than sshd's default, to keep a session free for killing a command. */
const maxSessions = 9;

interface RemoteCommand {
  readonly line: string;
  /** Undefined on a terminal. */
  readonly filter: CommandOutputFilter | undefined;
  readonly terminal: TerminalSize | undefined;
  readonly onStart: (() => void) | undefined;
  readonly watchdog: StartWatchdog;
}

/** A Host over one ssh2 connection, shared by all commands and tunnels. Connects on first use and after a connection loss. */
export class RemoteHost implements Host {
  readonly name: string;
  readonly #open: (signal: AbortSignal) => Promise<Connection>;
  readonly #debug: (line: string) => void;
  /** Cleared after the first late start, to warn only once per host. */
  #warn: ((line: string) => void) | undefined;
  readonly #slots = new Semaphore(maxSessions);
  #connection: Promise<Connection> | undefined;
  /** Aborted by `close`: ends a login under way. */
  readonly #lifetime = new AbortController();

  constructor(
    name: string,
    open: (signal: AbortSignal) => Promise<Connection>,
    debug: (line: string) => void,
    warn?: (line: string) => void,
  ) {
    this.name = name;
    this.#warn = warn;
    this.#open = open;
    this.#debug = debug;
  }

  async run(argv: readonly string[], options: ExecOptions = {}): Promise<Output> {
    const terminal = options.terminal ? terminalSize() : undefined;
    const filter = terminal ? undefined : new CommandOutputFilter(this.name, this.#debug);
    const line = commandLine(filter?.argvFor(argv) ?? argv, options);
    using limits = new CommandLimits(options, `${commandName(argv)} on ${this.name}`);
    const watchdog = new StartWatchdog(limits, this.name, (line) => this.#warnOnce(line));
    filter?.onBegun(() => watchdog.stop());
    this.#debug(`${this.name}: ${redactedLine(argv)}`);
    try {
      const { started, session } = await this.#startWithin(limits, {
        line,
        filter,
        terminal,
        onStart: options.onStart,
        watchdog,
      });
      if (filter) {
        const output = await follow(started, options, limits);
        filter.assertStarted(this.name, trySshHint(this.name));
        return output;
      }
      const detach = attachTerminal(session.channel, (size) => resize(session.channel, size));
      try {
        return await follow(started, { onOutput: writeToTerminal, ...options }, limits);
      } finally {
        detach();
      }
    } finally {
      watchdog.stop();
    }
  }

  #warnOnce(line: string): void {
    this.#warn?.(line);
    this.#warn = undefined;
  }

  async connect(host: string, port: number): Promise<Duplex> {
    this.#debug(`${this.name}: tunnel to ${host}:${port}`);
    const connection = await this.connection();
    try {
      return await connection.forward(host, port);
    } catch (error) {
      if (!(error instanceof ChannelRefused)) throw error;
      throw tunnelRefused(this.name, `${host}:${port}`, error);
    }
  }

  async close(): Promise<void> {
    this.#lifetime.abort();
    const opening = this.#connection;
    this.#connection = undefined;
    const connection = await opening?.catch(() => undefined);
    await connection?.close();
  }

  /** Returns the connection. Concurrent callers share one attempt. */
  connection(): Promise<Connection> {
    if (this.#connection) return this.#connection;
    const opening = this.#open(this.#lifetime.signal);
    const forget = () => {
      if (this.#connection === opening) this.#connection = undefined;
    };
    opening.then((connection) => connection.gone.then(forget), forget);
    this.#connection = opening;
    return opening;
  }

  async #startWithin(
    limits: CommandLimits,
    command: RemoteCommand,
  ): Promise<{ started: StartedProcess; session: Session }> {
    const starting = this.#start(command, limits);
    try {
      return await limits.race(starting);
    } catch (error) {
      // Aborted while starting: kill the command if it starts anyway.
      starting.then(({ started }) => started.end('TERM').finally(() => started.abandon())).catch(() => {});
      throw error;
    }
  }

  async #start(command: RemoteCommand, limits: CommandLimits): Promise<{ started: StartedProcess; session: Session }> {
    const connection = await this.connection();
    const session = await this.#session(connection, command, limits);
    const started = adaptSession(session, {
      hostName: this.name,
      filter: command.filter,
      lostError: () => {
        if (connection.alive) return undefined;
        const { message, cause } = connection.lostError(true);
        return new Unavailable(message, { reached: true, hint: mayHaveRunHint, cause });
      },
      runInNewSession: async (other) => waitForExit(await connection.execute(other)),
    });
    const leave = () => this.#slots.leave();
    started.exited.then(leave, leave);
    return { started, session };
  }

  /** Opens a session, queueing when sshd allows no more of them (MaxSessions). */
  async #session(
    connection: Connection,
    { line, filter: own, terminal, onStart, watchdog: late }: RemoteCommand,
    limits: CommandLimits,
  ): Promise<Session> {
    for (let refusals = 0; ;) {
      await this.#slots.enter();
      try {
        limits.check(); // do not start a command that was aborted while queued
        onStart?.();
        if (own) late.start();
        return await connection.execute(line, terminal);
      } catch (error) {
        const isRefusal = error instanceof ChannelRefused;
        const isOnlySession = isRefusal && !this.#slots.shrink();
        this.#slots.leave();
        if (!isRefusal) throw error;
        // sshd frees a session slightly after the client sees its command end.
        if (isOnlySession && ++refusals > 5) throw sessionRefused(this.name, error);
        if (isOnlySession) await new Promise((resolve) => setTimeout(resolve, 50 * refusals));
      }
    }
  }
}

async function waitForExit({ channel, exited }: Session): Promise<void> {
  channel.resume();
  channel.stderr.resume();
  channel.end();
  await exited;
}

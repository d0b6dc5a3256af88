import type { Duplex } from 'node:stream';
import { Unavailable } from '../errors.js';
import { ChannelRefused, sessionRefused, tunnelRefused } from './channel-refused.js';
import type { Connection } from './connection.js';
import { follow, type Started } from './follow.js';
import type { Host, Output, RunOptions } from './host.js';
import { LateStart, trySsh } from './late-start.js';
import { Limits } from './limits.js';
import { OwnOutput } from './own-output.js';
import { commandLine } from './quote.js';
import { commandName, redactedLine } from './redact.js';
import { mayHaveRun, resize, type Session, startedOn } from './session.js';
import { Slots } from './slots.js';
import { attachTerminal, type TerminalSize, terminalSize, toOurTerminal } from './terminal.js';

/** One less than sshd's default, to keep a session free for killing a command. */
const usualSessions = 9;

interface Command {
  readonly line: string;
  /** Undefined on a terminal. */
  readonly own: OwnOutput | undefined;
  readonly terminal: TerminalSize | undefined;
  readonly onStart: (() => void) | undefined;
  readonly late: LateStart;
}

/** A Host over one ssh2 connection, shared by all commands and tunnels. Connects on first use and after a connection loss. */
export class RemoteHost implements Host {
  readonly name: string;
  readonly #open: (signal: AbortSignal) => Promise<Connection>;
  readonly #debug: (line: string) => void;
  /** Cleared after the first late start, to warn only once per host. */
  #warn: ((line: string) => void) | undefined;
  readonly #slots = new Slots(usualSessions);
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

  async run(argv: readonly string[], options: RunOptions = {}): Promise<Output> {
    const terminal = options.terminal ? terminalSize() : undefined;
    const own = terminal ? undefined : new OwnOutput(this.name, this.#debug);
    const line = commandLine(own?.argvFor(argv) ?? argv, options);
    const limits = new Limits(options, `${commandName(argv)} on ${this.name}`);
    const late = new LateStart(limits, this.name, (line) => this.#warnOnce(line));
    own?.onBegun(() => late.over());
    this.#debug(`${this.name}: ${redactedLine(argv)}`);
    try {
      const { started, session } = await this.#startWithin(limits, {
        line,
        own,
        terminal,
        onStart: options.onStart,
        late,
      });
      if (own) {
        const output = await follow(started, options, limits);
        own.mustHaveBegun(this.name, trySsh(this.name));
        return output;
      }
      const detach = attachTerminal(session.channel, (size) => resize(session.channel, size));
      try {
        return await follow(started, { onOutput: toOurTerminal, ...options }, limits);
      } finally {
        detach();
      }
    } finally {
      late.over();
      limits.dispose();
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

  async #startWithin(limits: Limits, command: Command): Promise<{ started: Started; session: Session }> {
    const starting = this.#start(command, limits);
    try {
      return await limits.race(starting);
    } catch (error) {
      // Aborted while starting: kill the command if it starts anyway.
      starting.then(({ started }) => started.end('TERM').finally(() => started.abandon())).catch(() => {});
      throw error;
    }
  }

  async #start(command: Command, limits: Limits): Promise<{ started: Started; session: Session }> {
    const connection = await this.connection();
    const session = await this.#session(connection, command, limits);
    const started = startedOn(session, {
      hostName: this.name,
      own: command.own,
      cut: () => {
        if (connection.alive) return undefined;
        const { message, cause } = connection.cut(true);
        return new Unavailable(message, { reached: true, hint: mayHaveRun, cause });
      },
      beside: async (other) => finished(await connection.execute(other)),
    });
    const leave = () => this.#slots.leave();
    started.exited.then(leave, leave);
    return { started, session };
  }

  /** Opens a session, queueing when sshd allows no more of them (MaxSessions). */
  async #session(
    connection: Connection,
    { line, own, terminal, onStart, late }: Command,
    limits: Limits,
  ): Promise<Session> {
    for (let refusals = 0; ; ) {
      await this.#slots.enter();
      try {
        limits.check(); // do not start a command that was aborted while queued
        onStart?.();
        if (own) late.asked();
        return await connection.execute(line, terminal);
      } catch (error) {
        const isRefusal = error instanceof ChannelRefused;
        const alone = isRefusal && !this.#slots.shrink();
        this.#slots.leave();
        if (!isRefusal) throw error;
        // sshd frees a session slightly after the client sees its command end.
        if (alone && ++refusals > 5) throw sessionRefused(this.name, error);
        if (alone) await new Promise((resolve) => setTimeout(resolve, 50 * refusals));
      }
    }
  }
}

async function finished({ channel, exited }: Session): Promise<void> {
  channel.resume();
  channel.stderr.resume();
  channel.end();
  await exited;
}

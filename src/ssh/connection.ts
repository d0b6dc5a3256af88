import type { Duplex } from 'node:stream';
import ssh2 from 'ssh2';
import { Interrupted, Unavailable } from '../errors.ts';
import { visibleLines } from '../format/visible.ts';
import {
  ChannelRefused,
  closedAtLogin,
  closedEarly,
  connectTimedOut,
  explainConnectError,
  loginAborted,
  loginTimedOut,
} from './connect-failures.ts';
import type { SshSettings } from './host.ts';
import { hostKeyCheck } from './host-key.ts';
import type { Identity } from './identities.ts';
import { PausableDeadline, untilAborted } from './limits.ts';
import { type InteractiveRunner, Login, toAuthMethod } from './login.ts';
import { SingleKeyAgent } from './one-key.ts';
import { JoinedStream, type Route, withProxyFailure } from './route.ts';
import { channelExit, type Session } from './session.ts';
import type { ResolvedHost } from './ssh-config.ts';
import { localStream, type TerminalSize } from './terminal.ts';

const { Client } = ssh2;

/** Login timeout in ms; a directory service may be slow. ConnectTimeout ends with the key exchange. */
const loginTimeout = 30_000;

/** Timeout in ms for a login that may need approval on a phone. Matches sshd's LoginGraceTime. */
const approvalTimeout = 120_000;

/** An SSH connection, logged in. */
export class Connection {
  readonly #client: ssh2.Client;
  readonly #name: string;
  #closing = false;
  #lost: Error | undefined;
  /** Callbacks of running commands, called on connection loss before ssh2 closes their channels. */
  readonly #onLoss = new Set<() => void>();
  /** Settles when the connection is gone, for whatever reason. */
  readonly gone: Promise<void>;

  constructor(client: ssh2.Client, name: string) {
    this.#client = client;
    this.#name = name;
    client.on('error', (error) => {
      if (error.level !== 'agent') this.#lost ??= error;
    });
    this.gone = new Promise((resolve) => {
      client.once('close', () => {
        this.#lost ??= new Error('the connection was closed');
        for (const listener of this.#onLoss) listener();
        resolve();
      });
    });
  }

  /**
   * Runs a shell command, with a terminal if a size is given.
   * @throws ChannelRefused, Unavailable (`reached` if the command may have run)
   */
  execute(line: string, terminal?: TerminalSize): Promise<Session> {
    const pty = terminal && { term: terminal.term, cols: terminal.columns, rows: terminal.rows };
    return this.#open(
      (done) => this.#client.exec(line, pty ? { pty } : {}, done),
      (channel) => ({ channel, exited: channelExit(channel, this.#onLoss) }),
    );
  }

  /** Opens a TCP connection from the remote host. Throws ChannelRefused, Unavailable. */
  async forward(host: string, port: number): Promise<Duplex> {
    const failure = async () => (this.#lost && !this.#closing ? this.lostError(true) : undefined);
    return this.#open(
      (done) => this.#client.forwardOut('127.0.0.1', 0, host, port, done),
      (channel) => new JoinedStream(channel, channel, () => channel.close(), failure),
    );
  }

  /** Returns the error for a lost connection. */
  lostError(reached: boolean): Unavailable {
    const detail = this.#lost ? `: ${this.#lost.message}` : '';
    return new Unavailable(`the connection to ${this.#name} was lost${detail}`, { reached, cause: this.#lost });
  }

  get alive(): boolean {
    return this.#lost === undefined && !this.#closing;
  }

  /** Disconnects and waits up to half a second for the socket to close. */
  async close(): Promise<void> {
    this.#closing = true;
    this.#client.end();
    const timer = setTimeout(() => this.#client.destroy(), 500);
    await this.gone;
    clearTimeout(timer);
  }

  /** Calls `use` synchronously in ssh2's callback, so that listeners are attached before the server's next message. */
  #open<T>(request: (done: ssh2.ClientCallback) => unknown, use: (channel: ssh2.ClientChannel) => T): Promise<T> {
    return new Promise((resolve, reject) => {
      const refused = async (error: Error & { reason?: unknown }) => {
        if (typeof error.reason === 'number') return reject(new ChannelRefused(error.message, error.reason));
        // A failure on a live connection is a refusal. A connection loss shows only a tick later.
        await new Promise((next) => setImmediate(next));
        reject(this.#lost ? this.lostError(error.message === 'Unable to exec') : new ChannelRefused(error.message, 1));
      };
      try {
        request((error, channel) => (error ? refused(error) : resolve(use(channel))));
      } catch {
        reject(this.lostError(false)); // ssh2 throws when the socket is already shut
      }
    });
  }
}

/**
 * Logs in over a stream to the host. Verifies the host key before sending any credentials.
 * @throws NotPermitted (host key, login), Unavailable, ConfigError (keys, known_hosts), Interrupted (`signal`, or a
 * cancelled prompt)
 */
export async function logIn(
  settings: SshSettings,
  host: ResolvedHost,
  route: Route,
  signal: AbortSignal,
): Promise<Connection> {
  const debug = (line: string) => settings.debug?.(`${host.alias}: ${line}`);
  const client = new Client();
  // This reason is more precise than the error that ssh2 emits after being stopped.
  let reason: unknown;
  const stop = (error: unknown) => {
    reason ??= error;
  };
  const aborted = () => loginAborted(host);
  let abort: (error: unknown) => void = stop;
  // The user must see messages such as "Open this page to sign in" now, not later in an error.
  const show = (chunk: Uint8Array) => void localStream('stderr').write(chunk);
  if (settings.askSecret) route.stderr?.on('data', show);
  try {
    const check = await untilAborted(hostKeyCheck(host, debug), signal, aborted);
    // If the socket closed while known_hosts was read, no further event would report it.
    if (route.socket.destroyed) throw closedEarly(host);
    // SSH has no half-open connections. ssh2 waits for 'close', but a ProxyCommand or tunnel only emits 'end'.
    route.socket.once('end', () => route.socket.destroy());
    const deadline = new PausableDeadline(host.connectDeadline, () => connectTimedOut(host, true));
    const renew = (minimum: number) => {
      const time = Math.max(host.connectDeadline, minimum);
      deadline.renew(time, () => loginTimedOut(host, time));
    };
    const attended: InteractiveRunner = (work) =>
      deadline.suspended(work).catch((error: unknown) => {
        // Ctrl-C at a prompt aborts the whole login.
        if (error instanceof Interrupted) abort(error);
        throw error;
      });
    const ask = settings.askSecret;
    const askUser =
      ask &&
      (async (prompt: string) => {
        // The next key may still be tried after an abort.
        if (signal.aborted || reason instanceof Interrupted) throw aborted();
        return attended(() => ask(prompt));
      });
    const login = new Login(host, askUser, attended);
    const keyOf = (identity: Identity) => new SingleKeyAgent(identity, login, askUser, attended);
    const ready = new Promise<void>((resolve, reject) => {
      abort = (error) => {
        stop(error);
        reject(error);
      };
      client.on('handshake', ({ cs }) => debug(`cipher ${cs.cipher}, compression ${cs.compress}`));
      let closed = closedEarly;
      client.once('handshake', () => {
        closed = closedAtLogin;
        renew(loginTimeout);
      });
      client.on('ready', resolve);
      client.on('error', (error) =>
        error.level === 'agent' ? debug(error.message) : reject(reason ?? login.explainFailure(error)),
      );
      client.on('close', () => reject(reason ?? closed(host)));
      client.on('banner', (text) => debug(`banner: ${visibleLines(text.trim())}`));
      client.connect({
        sock: route.socket,
        username: host.user,
        readyTimeout: 0, // PausableDeadline handles the timeout
        keepaliveInterval: host.aliveInterval,
        keepaliveCountMax: host.aliveCount,
        algorithms: {
          serverHostKey: [...check.algorithms] as ssh2.ServerHostKeyAlgorithm[],
          ...(host.options.get('compression')?.[0] === 'yes' && { compress: ['zlib@openssh.com', 'none'] }),
        },
        hostVerifier: (key: Buffer, answer: ssh2.VerifyCallback) => {
          check.verify(key, route.address).then(
            () => answer(true),
            (error) => {
              stop(error);
              answer(false);
            },
          );
        },
        authHandler: (accepted: ssh2.AuthenticationType[] | null, _partial, next) => {
          login.step(accepted).then(
            (step) => {
              if (step.method === 'password' || step.method === 'keyboard-interactive') renew(approvalTimeout);
              next(toAuthMethod(step, host, keyOf, askUser));
            },
            (error) => {
              stop(error);
              next(false as never);
            },
          );
        },
      });
    });
    await untilAborted(deadline.race(ready), signal, aborted);
    debug(`logged in as ${host.user}`);
    return new Connection(client, host.alias);
  } catch (error) {
    client.on('error', () => {}); // only the first error is reported
    const explained = await withProxyFailure(error, route);
    route.socket.destroy();
    throw explainConnectError(explained, host);
  } finally {
    route.stderr?.off('data', show);
  }
}

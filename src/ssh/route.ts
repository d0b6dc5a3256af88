import { spawn } from 'node:child_process';
import { connect, type Socket } from 'node:net';
import { Duplex, type Readable, type Writable } from 'node:stream';
import { onAbort } from '../async/on-abort.ts';
import { CliError, ConfigError, Unavailable } from '../errors.ts';
import { isWindows, programFile } from '../system/platform.ts';
import { connectTimedOut, explainConnectError, loginAborted } from './connect-failures.ts';
import type { SshSettings } from './host.ts';
import { expandPath, expandTokens, type ResolvedHost, resolveHost } from './ssh-config.ts';

/** The byte stream that carries SSH. */
export interface Route {
  readonly socket: Duplex;
  /** The remote address, if known. */
  readonly address: string | undefined;
  /** Returns why the stream ended early, if the stream itself cannot report it. */
  readonly reason: () => Promise<string | undefined>;
  /** A ProxyCommand's stderr, which may ask the user to act. */
  readonly stderr?: Readable;
}

/** A TCP connection straight to the host. Throws Unavailable, Interrupted. */
export function openTcp(host: ResolvedHost, signal: AbortSignal): Promise<Route> {
  return new Promise((resolve, reject) => {
    const socket: Socket = connect({
      host: host.hostname,
      port: host.port,
      family: host.addressFamily,
      autoSelectFamilyAttemptTimeout: attemptDeadline(host.connectDeadline),
      ...(host.bindAddress === undefined ? {} : { localAddress: host.bindAddress }),
    });
    const closeWithError = (error: Error) => {
      settle();
      socket.destroy();
      reject(error);
    };
    const timer = setTimeout(() => closeWithError(connectTimedOut(host)), host.connectDeadline);
    const abort = () => closeWithError(loginAborted(host));
    const settle = () => {
      clearTimeout(timer);
      signal.removeEventListener('abort', abort);
    };
    const fail = (error: Error) => closeWithError(explainConnectError(firstError(error), host));
    if (signal.aborted) return abort();
    onAbort(signal, abort);
    socket.once('error', fail);
    socket.once('connect', () => {
      settle();
      socket.off('error', fail);
      // A reset before the login adds its listener must not crash the process. The login detects the destroyed socket.
      socket.on('error', () => {});
      socket.setNoDelay(true);
      socket.setKeepAlive(true, 15_000);
      resolve({ socket, address: socket.remoteAddress, reason: async () => undefined });
    });
  });
}

/**
 * Starts the user's ProxyCommand, whose stdin and stdout are the connection. It comes from the user's own config, so it
 * runs in a shell.
 */
export function openProxyCommand(host: ResolvedHost, command: string): Route {
  if (host.options.get('proxyusefdpass')?.[0] === 'yes') {
    throw new ConfigError(`${host.alias}: ProxyUseFdpass is not supported`);
  }
  // Ctrl-C must not cut the connection needed to kill the remote command.
  const line = expandTokens(command, host);
  const child = isWindows
    ? spawn(line, { shell: programFile('cmd.exe'), windowsHide: true })
    : spawn('sh', ['-c', `trap '' INT; exec ${line}`], { stdio: ['pipe', 'pipe', 'pipe'] });
  let stderrTail = '';
  child.stderr.on('data', (chunk: Buffer) => {
    stderrTail = `${stderrTail}${chunk}`.slice(-2000);
  });
  const closed = new Promise<void>((resolve) => {
    child.once('close', () => resolve());
    child.once('error', () => resolve());
  });
  // The last stderr output and the exit code arrive shortly after stdout ends.
  const reason = async () => {
    await Promise.race([closed, new Promise((resolve) => setTimeout(resolve, 500).unref())]);
    return stderrTail.trim() || (child.exitCode ? `it exited with code ${child.exitCode}` : undefined);
  };
  // Closing stdin lets the command exit and print a reason. Kill it if it does not exit.
  const close = () => {
    child.stdin.end();
    const timer = setTimeout(() => {
      child.kill();
      // Its children may hold the pipes open, which must not keep this process alive.
      child.stdout.destroy();
      child.stderr.destroy();
    }, 200);
    closed.then(() => clearTimeout(timer));
  };
  const socket = new JoinedStream(child.stdout, child.stdin, close, async () => undefined);
  return { socket, address: undefined, reason, stderr: child.stderr };
}

/**
 * Replaces a login error with the ProxyCommand's message if that failed. A CliError other than Unavailable is more
 * precise and is kept.
 */
export async function withProxyFailure(error: unknown, route: Route): Promise<unknown> {
  if (error instanceof CliError && !(error instanceof Unavailable)) return error;
  const reason = await route.reason();
  if (reason === undefined) return error;
  return new Error(`the ProxyCommand failed: ${reason}`, { cause: error });
}

/**
 * Timeout in ms for each address of a name except the last. It allows one lost packet to a distant host; all addresses
 * share the deadline.
 */
function attemptDeadline(connectDeadline: number): number {
  return Math.max(10, Math.min(3000, Math.floor(connectDeadline / 3))); // Node's minimum is 10
}

/** With several addresses, Node throws an AggregateError. Its first error is enough. */
function firstError(error: Error): unknown {
  return error instanceof AggregateError ? (error.errors[0] as unknown) : error;
}

/**
 * Joins two one-way streams (an SSH channel, or a child's stdout and stdin) into a socket-like stream. Unlike them, it
 * can be destroyed, reports errors, and distinguishes a lost connection from EOF.
 */
export class JoinedStream extends Duplex {
  readonly #from: Readable;
  readonly #to: Writable;
  readonly #close: () => void;

  /** `close` releases the underlying streams. `failure` is called at EOF and returns an error if the end was abnormal. */
  constructor(from: Readable, to: Writable, close: () => void, failure: () => Promise<Error | undefined>) {
    super({ allowHalfOpen: true });
    this.#from = from;
    this.#to = to;
    this.#close = close;
    let finished = false;
    const finish = async () => {
      if (finished) return;
      finished = true;
      const reason = await failure();
      if (reason) this.destroy(reason);
      else if (!this.destroyed) this.push(null);
    };
    from.on('data', (chunk: Buffer) => {
      if (!this.push(chunk)) from.pause();
    });
    from.once('end', finish);
    from.once('close', finish);
    from.once('error', (error) => this.destroy(error));
    to.on('error', () => {}); // the readable side reports errors
    from.pause();
  }

  override _read(): void {
    this.#from.resume();
  }

  override _write(chunk: Buffer, encoding: BufferEncoding, done: (error?: Error | null) => void): void {
    if (this.#to.writable) this.#to.write(chunk, encoding, done);
    else done(new Error('the remote side no longer accepts data'));
  }

  override _final(done: (error?: Error | null) => void): void {
    if (this.#to.writable) this.#to.end(() => done());
    else done();
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    this.#from.resume(); // unread data must not block the connection
    this.#close();
    done(error);
  }
}

/** Hop limit. A longer chain means that a jump host is reached through itself. */
const maxHops = 8;

/** A jump host's settings and its resolved OpenSSH configuration. */
export interface JumpHost {
  readonly settings: SshSettings;
  readonly host: ResolvedHost;
}

/**
 * Returns the jump host directly before `host`, or undefined. `hops` counts the hosts that follow `host` in the chain.
 * Keys from the settings are tried before the jump host's own from ~/.ssh/config.
 * @throws ConfigError for an endless chain, and the errors of `resolveHost`
 */
export async function jumpHostOf(
  settings: SshSettings,
  host: ResolvedHost,
  signal: AbortSignal,
  hops: number,
): Promise<JumpHost | undefined> {
  const jump = jumpSettings(settings, host);
  if (jump === undefined) return undefined;
  const { identity = [], ...others } = jump;
  const resolved = await resolveHost(others, signal);
  // A ProxyJump under `Host *` also matches the jump host itself, which is reached directly.
  if (resolved.hostname === host.hostname && resolved.port === host.port) return undefined;
  if (hops >= maxHops) throw new ConfigError(`${resolved.alias}: too many jump hosts; check for a loop`);
  const identityFiles = [...identity.map((path) => expandPath(path, resolved)), ...resolved.identityFiles];
  return { settings: jump, host: { ...resolved, identityFiles } };
}

/** The last of the jump hosts, reached through those before it, as `ssh -J` does it. */
export function jumpSettings(settings: SshSettings, host: ResolvedHost): SshSettings | undefined {
  const list = expandTokens(host.proxyJump ?? '', host)
    .split(',')
    .map((hop) => hop.trim());
  const last = list.pop();
  if (last === undefined || last === '') return undefined;
  const { user, name, port } = parseHop(last);
  const { port: _port, user: _user, jump: _jump, host: _host, ...shared } = settings;
  return {
    ...shared,
    host: name,
    ...(user === undefined ? {} : { user }),
    ...(port === undefined ? {} : { port }),
    ...(list.length > 0 ? { jump: list.join(',') } : {}),
  };
}

function parseHop(hop: string): { user: string | undefined; name: string; port: number | undefined } {
  const [, user, bracketed, plain, port] =
    /^(?:ssh:\/\/)?(?:(.+)@)?(?:\[(.+)\]|([^:@]+))(?::(\d+))?\/?$/.exec(hop) ?? [];
  const name = bracketed ?? plain;
  if (name === undefined)
    throw new ConfigError(`"${hop}" is not a valid jump host`, { hint: 'Write it as [user@]host[:port].' });
  return { user, name, port: port === undefined ? undefined : Number(port) };
}

import type { Duplex } from 'node:stream';
import type { Container } from './container.ts';

export interface ExecOptions {
  /** Written to the program's stdin, which is then closed. Default: empty. Pass secrets here, never in argv. */
  readonly input?: string | Uint8Array;
  /** Allocate a terminal and attach it to the local one: raw stdin, with window size and Ctrl-C forwarded. */
  readonly terminal?: boolean;
  /**
   * Aborts the call, even while connecting, and sends TERM to the remote process group. Does not affect a running
   * program in the local terminal, which receives Ctrl-C directly.
   */
  readonly signal?: AbortSignal;
  /** Streams the output instead of collecting it. A returned promise pauses the stream until it settles. */
  readonly onOutput?: (stream: 'stdout' | 'stderr', chunk: Uint8Array) => void | Promise<void>;
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
  /** Time limit in ms from the call to the exit. On expiry, the program is terminated and TimedOut is thrown. */
  readonly deadline?: number;
  /** Called after connecting, just before the program starts. Until then there is nothing to terminate. */
  readonly onStart?: () => void;
}

export interface Output {
  readonly stdout: string;
  readonly stderr: string;
  /** The exit code; 128 + n when signal n ended it. */
  readonly code: number;
  readonly seconds: number;
}

/**
 * A machine that can run programs: remote over SSH, local, or a container on either. Connects on first use. A non-zero
 * exit code is an Output, not an error. Errors: Unavailable (unreachable or disconnected), NotPermitted (login, host
 * key), TimedOut, ConfigError (keys, files).
 */
export interface Host {
  /** Display name: `mq1`, `ops@mq1:2222`, `this machine`. */
  readonly name: string;
  /** Refuse a command through sudo if only a sample could separate its output from sudo's text (`exact_output`). */
  readonly needsExactOutput?: boolean;
  /** Set if the programs run in a container of a known engine. */
  readonly container?: Container | undefined;
  /** argv, never a shell line: quoting happens once, in quote.ts. */
  run(argv: readonly string[], options?: ExecOptions): Promise<Output>;
  /** Opens a tunnel: a TCP connection from that machine. Throws like `run`, and Interrupted if `close` aborts the login. */
  connect(host: string, port: number): Promise<Duplex>;
  /**
   * Closes the connection, and aborts a pending login and the calls that wait for it. Over SSH, later calls throw
   * Interrupted. Otherwise work that continues after a failure would open a connection that is never closed and keeps
   * the process alive.
   */
  close(): Promise<void>;
}

/** SSH settings for a machine. Missing values come from `ssh -G HOST`. */
export interface SshSettings {
  /** A name as one would give it to `ssh`: an alias of ~/.ssh/config, a DNS name or an address. */
  readonly host: string;
  readonly port?: number;
  readonly user?: string;
  /** `[user@]host[:port]`, several separated by commas: replaces the ProxyJump of ~/.ssh/config. */
  readonly jump?: string;
  /** Private key files: tried instead of those of ~/.ssh/config. */
  readonly identity?: readonly string[];
  /** known_hosts files instead of those of ~/.ssh/config. */
  readonly knownHosts?: readonly string[];
  /** An ssh config file instead of ~/.ssh/config (`ssh -F`). */
  readonly configFile?: string;
  /** Add an unknown host key to known_hosts instead of refusing it. A changed key is still refused. */
  readonly acceptNewHostKeys?: boolean;
  /** Timeout in ms for the connection and key exchange; default 15,000. Authentication may take longer. */
  readonly connectDeadline?: number;
  /** Asks on the terminal (passphrase of a key); absent when there is no terminal. */
  readonly askSecret?: (prompt: string) => Promise<string>;
  /** Shows a warning to the user. */
  readonly warn?: (line: string) => void;
  /** Receives one redacted line per event, for --debug. */
  readonly debug?: (line: string) => void;
}

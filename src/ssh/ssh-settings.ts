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

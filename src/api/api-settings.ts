import type { Duplex } from 'node:stream';

/** Connection settings for a node or a token server. */
export interface HttpConnectionSettings {
  /** PEM files. */
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  /** The name to verify the certificate for, when it is not the URL's host. */
  readonly serverName?: string;
  /** Minimum TLS version; default 1.2. */
  readonly tlsMinVersion?: TlsVersion;
  /** URL of an HTTP proxy, including its credentials. Not needed with a tunnel. */
  readonly proxy?: string;
  /** Opens a tunnel to the host and port. TLS, if any, runs over it. */
  readonly connect?: (host: string, port: number) => Promise<Duplex>;
  /** Timeout in ms for the TCP and TLS handshakes; default 10,000. */
  readonly connectDeadline?: number;
}

export const tlsVersions = ['TLSv1.2', 'TLSv1.3'] as const;
export type TlsVersion = (typeof tlsVersions)[number];

/** Settings for one node's Management HTTP API. */
export interface ApiSettings extends HttpConnectionSettings {
  /** `https://mq1:15671` or `http://localhost:15672/prefix`, never with credentials in it. */
  readonly url: string;
  readonly username: string;
  /** Fetched once, when the first request is sent: it may come from a file, a command or a prompt. */
  readonly password: () => Promise<string>;
  /**
   * Returns a bearer token, used instead of user name and password. Called again with a token that the server refused;
   * returns that same token if there is no other.
   */
  readonly token?: (refused?: string) => Promise<string>;
  /** False if guest/guest is only the default: a 401 then means "no usable credentials", not "wrong password". */
  readonly credentialsGiven: boolean;
  /** Timeout in ms for a whole request; none by default. */
  readonly deadline?: number;
  /** Receives one redacted line per request, for --debug. */
  readonly debug?: (line: string) => void;
}

import type { Duplex } from 'node:stream';
import { ConfigError } from '../errors.ts';
import { hideLogin } from '../text/hide-secrets.ts';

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
  /** Where the proxy was set, for errors: `environment http_proxy`. */
  readonly proxyOrigin?: string;
  /** Opens a tunnel to the host and port. TLS, if any, runs over it. */
  readonly connect?: (host: string, port: number) => Promise<Duplex>;
  /** Timeout in ms for the TCP and TLS handshakes; default 10,000. */
  readonly connectDeadline?: number;
  /** False for AMQP, whose TLS handshake must not announce HTTP. */
  readonly isHttp?: false;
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

/** The address of an HTTP server. */
export interface Endpoint {
  readonly secure: boolean;
  /** Without the brackets of an IPv6 address. */
  readonly host: string;
  readonly port: number;
  /** `https://mq1:15671`. */
  readonly origin: string;
  /** `/prefix` or empty. */
  readonly prefix: string;
}

/** Parses `https://mq1:15671/prefix`. Throws ConfigError, whose message never includes a password from the URL. */
export function parseEndpoint(text: string): Endpoint {
  let url: URL;
  try {
    url = new URL(text);
  } catch {
    throw invalidUrlError(text);
  }
  if (url.username !== '' || url.password !== '') {
    throw new ConfigError(`the URL of ${url.host} must not contain a user name or password`, {
      hint: 'set them with username and password_file, password_env or password_command',
    });
  }
  if (url.protocol !== 'http:' && url.protocol !== 'https:') throw invalidUrlError(text);
  // URLs pasted from a browser or script may end in `/` or `/api`.
  return { ...endpointFromUrl(url), prefix: url.pathname.replace(/\/+$/, '').replace(/\/api$/, '') };
}

/** The server that the URL names, without its path. */
export function endpointFromUrl(url: URL): Endpoint {
  const secure = url.protocol === 'https:';
  return {
    secure,
    host: url.hostname.replace(/^\[(.*)\]$/, '$1'),
    port: url.port === '' ? (secure ? 443 : 80) : Number(url.port),
    origin: url.origin,
    prefix: '',
  };
}

/** `mq1:15671`, with brackets around an IPv6 address. */
export function hostAndPort(endpoint: Endpoint): string {
  return `${endpoint.host.includes(':') ? `[${endpoint.host}]` : endpoint.host}:${endpoint.port}`;
}

function invalidUrlError(text: string): ConfigError {
  return new ConfigError(`"${hideLogin(text)}" is not the URL of a Management HTTP API`, {
    hint: 'use a URL such as https://mq1:15671 or http://mq1:15672',
  });
}

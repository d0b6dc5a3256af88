import type { PasswordSource } from './layer.js';

export interface SplitUrl {
  /** Without credentials, query and trailing slash; `{host}` is kept. */
  readonly url: string;
  readonly username?: string;
  readonly password?: PasswordSource;
}

/**
 * Separates the credentials from an http(s) URL. Throws the error that `makeError` builds; the reason never contains a
 * password.
 */
export function splitUrl(text: string, makeError: (why: string) => Error): SplitUrl {
  const example = 'such as https://mq1:15671';
  if (!/^[a-z][a-z0-9+.-]*:\/\//i.test(text)) throw makeError(`must be a URL, ${example}`);
  const parsed = tryParseUrl(text.replaceAll('{host}', hostPlaceholder));
  if (parsed === undefined) throw makeError(`must be a valid URL, ${example}`);
  if (!['http:', 'https:'].includes(parsed.protocol))
    throw makeError(`must begin with http:// or https://, ${example}`);
  if (parsed.search || parsed.hash) throw makeError('must not contain a query (?) or fragment (#)');
  const path = parsed.pathname.replace(/\/+$/, '').replace(/\/api$/, '');
  return {
    url: `${parsed.protocol}//${parsed.host}${path}`.replaceAll(hostPlaceholder, '{host}'),
    ...(parsed.username && { username: decodeURIComponent(parsed.username) }),
    ...(parsed.password && { password: { from: 'text', text: decodeURIComponent(parsed.password) } as const }),
  };
}

/** Returns the URL's password, unless a different user was given separately. */
export function passwordIn(url: SplitUrl | undefined, username: string | undefined): PasswordSource | undefined {
  return username === undefined || url?.username === username ? url?.password : undefined;
}

export function withPort(url: string, port: number): string {
  const parsed = new URL(url);
  const path = parsed.pathname.replace(/\/+$/, '');
  return `${parsed.protocol}//${parsed.hostname}:${port}${path}`;
}

// Not a real host name. Lower case, because URL lowercases hosts.
const hostPlaceholder = 'rabbitctl-host-placeholder';

function tryParseUrl(text: string): URL | undefined {
  try {
    const url = new URL(text);
    decodeURIComponent(url.username + url.password);
    return url;
  } catch {
    return undefined;
  }
}

export interface SshTarget {
  readonly host: string;
  readonly user?: string;
  readonly port?: number;
}

/** Parses `[user@]host[:port]`; an IPv6 address with a port needs brackets. Throws the error that `makeError` builds. */
export function parseSshTarget(text: string, makeError: (why: string) => Error): SshTarget {
  const at = text.lastIndexOf('@');
  const user = at === -1 ? undefined : text.slice(0, at);
  const rest = text.slice(at + 1);
  const match =
    /^\[([^\]]+)\](?::(\d+))?$/.exec(rest) ??
    /^([^:[\]]+)(?::(\d+))?$/.exec(rest) ??
    /^([0-9a-f:.]*:[0-9a-f:.]*:[0-9a-f:.]*)()$/i.exec(rest);
  const [, host, port] = match ?? [];
  // A host that begins with a dash would be an option of ssh.
  if (!host || user === '' || host.startsWith('-') || /\s/.test(text)) {
    throw makeError(`must be [user@]host[:port], not '${text}'`);
  }
  if (port && (Number(port) < 1 || Number(port) > 65_535)) throw makeError(`invalid port ${port}`);
  return { host, ...(user !== undefined && { user }), ...(port && { port: Number(port) }) };
}

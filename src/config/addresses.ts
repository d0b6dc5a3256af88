import { hostname } from 'node:os';
import { DataError, type ErrorFacts } from '../errors.ts';
import { accountName } from '../system/account.ts';
import { programFile } from '../system/platform.ts';
import { commandHere } from '../text/advice.ts';
import type { PasswordSource, UsernameSource } from './layer.ts';
import type { LocalBroker } from './local-broker.ts';

/** The machine that this process runs on. */
export interface LocalMachine {
  /** The output of `hostname`, short or fully qualified. */
  readonly hostname: string;
  readonly user: string;
  /** `hostname -f`; only --longnames needs it. */
  readonly fqdn?: string | undefined;
  readonly broker?: LocalBroker;
  /** True if rabbitctl runs under the name of a node tool. */
  readonly actsAsTool?: boolean;
}

/**
 * Completes a node name like the node tools (rabbitmq_cli `core/node_name.ex`). The host defaults to the local host
 * (its FQDN with --longnames), the part before `@` to `rabbit`. A dotted name needs no --longnames here, because
 * rabbitctl does not use Erlang distribution. Throws DataError for an invalid name.
 */
export function completeNodeName(name: string, machine: LocalMachine, longnames: boolean): string {
  const at = name.indexOf('@');
  const head = at === -1 ? name : name.slice(0, at) || 'rabbit';
  const host = (at === -1 ? '' : name.slice(at + 1)) || (longnames ? fullHost(machine) : shortHost(machine.hostname));
  if (!/^[0-9A-Za-z_-]+$/.test(head)) {
    const facts = isFullName(`rabbit@${name}`) ? { hint: `Did you mean rabbit@${name}?` } : {};
    throw new DataError(`invalid node name '${name}': before the @ only letters, digits, _ and - are allowed`, facts);
  }
  if (!/^[A-Za-z0-9._:-]+$/.test(host)) {
    throw new DataError(`invalid node name '${name}': '${host}' is not a host name`);
  }
  return `${head}@${host}`;
}

/** Throws DataError for a URL or `host:port` in place of a node name. The text may hold a password, so it is not repeated. */
export function refuseAddressAsNode(text: string, origin: string): void {
  const host = text.replace(/^[\w-]*@/, '');
  if (!text.includes(':') || (/^[\da-f:.]+$/i.test(host) && URL.canParse(`http://[${host}]`))) return;
  const name = /^[\w-]+@[\w.-]+(?=:\d+$)/.exec(text)?.[0];
  const facts = name === undefined ? suggestUrl(text, 'node') : suggestUrl(host, 'node', ['-n', name]);
  throw new DataError(
    `invalid node name (${origin}): a name such as rabbit@mq1 has no port or scheme; an address belongs in --url`,
    facts,
  );
}

/** Proposes the likely management URL for an address in place of `option`, without its password. */
export function suggestUrl(text: string, option: string, before: readonly string[] = []): ErrorFacts {
  const guess = guessUrl(text);
  if (guess === undefined) return {};
  const words = [...before, '--url', guess.url, ...(guess.username ? ['--username', guess.username] : [])];
  return { hint: `Did you mean ${commandHere(words)}?`, correction: { option, words } };
}

function guessUrl(text: string): SplitUrl | undefined {
  const scheme = schemePattern.exec(text)?.[1]?.toLowerCase();
  // A scheme that URL does not know keeps the ports 80 and 443.
  const parsed = tryParseUrl(`any://${text.replace(schemePattern, '')}`);
  if (!parsed?.hostname || hasUnencodedPassword(text)) return undefined;
  const isHttp = scheme === 'http' || scheme === 'https';
  const isOtherPort = !isHttp && (scheme !== undefined || ['', '5671', '5672', '25672'].includes(parsed.port));
  const isSecure = isHttp ? scheme === 'https' : scheme === 'amqps' || /(5671|443)$/.test(parsed.port);
  const address = isOtherPort ? `${parsed.hostname}:${isSecure ? 15_671 : 15_672}` : parsed.host + pathPrefix(parsed);
  const url = `${isSecure ? 'https' : 'http'}://${address}`;
  return URL.canParse(url) ? { url, username: decodeURIComponent(parsed.username) } : undefined;
}

/**
 * Finds the node that matches `rabbit@mq2`, `mq2` or, with `heads`, `test_rabbit_2`. Throws DataError if the name is
 * ambiguous.
 */
export function matchingNode(name: string, nodes: readonly string[], heads: boolean): string | undefined {
  if (nodes.includes(name)) return name;
  const matches = nodes.filter((node) => {
    const [head, host] = [headOf(node), hostOf(node)];
    return (
      name === host || name === shortHost(host) || name === `${head}@${shortHost(host)}` || (heads && name === head)
    );
  });
  if (matches.length < 2) return matches[0];
  const byHost = matches.filter((node) => [hostOf(node), shortHost(hostOf(node))].includes(name));
  if (byHost.length === 1) return byHost[0];
  throw new DataError(`'${name}' is ambiguous: ${matches.join(' or ')}`, { hint: 'Give the full name.' });
}

/** True for `head@host` with valid characters in both parts. */
export function isFullName(name: string): boolean {
  return /^[0-9A-Za-z_-]+@[A-Za-z0-9._:-]+$/.test(name);
}

export const headOf = (node: string): string => node.slice(0, node.indexOf('@'));
export const hostOf = (node: string): string => node.slice(node.indexOf('@') + 1);
export const shortHost = (host: string): string => (isAddress(host) ? host : (host.split('.')[0] ?? host));

/** True if `host` is a name or address of this machine. */
export function isThisMachine(host: string, machine: LocalMachine): boolean {
  const name = host.toLowerCase();
  if (isLocalhost(name) || name === machine.broker?.nodeName?.split('@')[1]?.toLowerCase()) return true;
  const localName = machine.hostname.toLowerCase();
  // A dotted name must match in full: mq1.staging and mq1.production share the short name mq1.
  return (
    name === localName || name === machine.fqdn?.toLowerCase() || (!name.includes('.') && name === shortHost(localName))
  );
}

/** True for any loopback name or address. */
export const isLoopback = (host = ''): boolean =>
  /^((.*\.)?localhost|(::ffff:)?127(\.\d+){3}|::1|\[::1\])$/i.test(host);

/** Narrower than `isLoopback`: 127.0.0.2 or mq.localhost is often a tunnel or a proxy to another machine. */
export const isLocalhost = (host: string): boolean => ['localhost', '127.0.0.1', '::1', '[::1]'].includes(host);

const fullHost = (machine: LocalMachine): string => machine.fqdn ?? machine.hostname;
const isAddress = (host: string): boolean => /^[\d.]+$/.test(host) || host.includes(':');

/** Describes this machine as rabbitmqctl sees it. Looking up the FQDN spawns a process, so it is done only for --longnames. */
export async function thisMachine(longnames: boolean): Promise<LocalMachine> {
  return { hostname: hostname(), user: accountName(), ...(longnames && { fqdn: await lookUpFqdn() }) };
}

async function lookUpFqdn(): Promise<string | undefined> {
  const { execFile } = await import('node:child_process');
  return new Promise((resolve) => {
    execFile(programFile('hostname'), ['-f'], { timeout: 5_000 }, (error, stdout) => {
      resolve(error === null ? stdout.trim() || undefined : undefined);
    });
  });
}

export interface SplitUrl {
  /** Without credentials, query and trailing slash; `{host}` is kept. */
  readonly url: string;
  readonly username?: string;
  readonly password?: PasswordSource;
}

/**
 * Separates the credentials from an http(s) URL, the address of a page of the management UI, or `host:port` with a port
 * that tells the scheme. Throws the error that `makeError` builds; the reason never contains a password.
 */
export function splitUrl(typed: string, makeError: (why: string) => Error): SplitUrl {
  const text = withScheme(typed.trim());
  const example = `such as ${guessUrl(text)?.url ?? 'https://mq1:15671'}`;
  if (hasUnencodedPassword(text))
    throw makeError(
      'must be a valid URL: in a password, write # / ? % as %23 %2F %3F %25, or use RABBITCTL_PASSWORD; in a path, write @ as %40',
    );
  if (!schemePattern.test(text)) throw makeError(`must be a URL, ${example}`);
  const parsed = tryParseUrl(text.replaceAll('{host}', hostPlaceholder));
  if (parsed === undefined) throw makeError(`must be a valid URL, ${example}`);
  if (!['http:', 'https:'].includes(parsed.protocol))
    throw makeError(`must begin with http:// or https://, ${example}`);
  // The pages of the management UI have fragments such as #/queues.
  if (parsed.search || /^#[^/]/.test(parsed.hash)) throw makeError('must not contain a query (?) or fragment (#)');
  const path = pathPrefix(parsed);
  return {
    url: `${parsed.protocol}//${parsed.host}${path}`.replaceAll(hostPlaceholder, '{host}'),
    ...(parsed.username && { username: decodeURIComponent(parsed.username) }),
    ...(parsed.password && { password: { from: 'text', text: decodeURIComponent(parsed.password) } as const }),
  };
}

const schemePattern = /^([a-z][a-z0-9+.-]*):\/\//i;

const pathPrefix = ({ pathname }: URL): string => pathname.replace(/\/index\.html$|\/+$/, '').replace(/\/api$/, '');

/** For any other port, a wrong guess would send the password unencrypted. */
function withScheme(text: string): string {
  const port = /^[^/?#]+:(15672|80|15671|443)(?:\/|$)/.exec(text)?.[1];
  if (port === undefined) return text;
  return `${['15671', '443'].includes(port) ? 'https' : 'http'}://${text}`;
}

/** In `ops:123/abc@mq1`, URL would take the user for the host, and the password for a port and a path. */
function hasUnencodedPassword(text: string): boolean {
  const address = text.replace(schemePattern, '');
  // A page of the UI and the path of a proxy may name a node. A management port is not the start of a password.
  const withoutNodes = address.replace(/:1567[12]\/.*/s, '').replace(/\/#\/.*|\/rabbit[\w-]*@/gs, '/');
  return /^[^/?#:]*:.*[/?#\\].*@/s.test(withoutNodes) || /^[^/]*%(?![\da-f]{2})[^/]*@/i.test(address);
}

/** Returns the URL's password, unless a different user was given separately. */
export function passwordIn(
  url: SplitUrl | undefined,
  username: UsernameSource | undefined,
): PasswordSource | undefined {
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

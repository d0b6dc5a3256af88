import { type Environment, readVariable } from './flags-and-env.js';
import type { Setting } from './layer.js';

/**
 * Returns the environment's proxy for a URL, like curl and Go: HTTPS_PROXY or HTTP_PROXY, else ALL_PROXY (also in lower
 * case), unless NO_PROXY matches the host. Loopback hosts never use a proxy.
 */
export function environmentProxy(url: string, env: Environment): Setting<string> | undefined {
  const { protocol, hostname, port } = new URL(url);
  const host = hostname.replace(/^\[(.*)\]$/, '$1').toLowerCase();
  if (isLoopback(host)) return undefined;
  const variables = protocol === 'https:' ? ['https_proxy', 'all_proxy'] : ['http_proxy', 'all_proxy'];
  const name = variables
    .flatMap((lowerCase) => [lowerCase, lowerCase.toUpperCase()])
    .find((candidate) => readVariable(env, candidate));
  if (name === undefined) return undefined;
  const usedPort = port || (protocol === 'https:' ? '443' : '80');
  if (matchesNoProxy(host, usedPort, env.no_proxy || env.NO_PROXY || '')) return undefined;
  const value = readVariable(env, name) ?? '';
  return { value: value.includes('://') ? value : `http://${value}`, origin: `environment ${name}` };
}

function matchesNoProxy(host: string, port: string, list: string): boolean {
  return list
    .toLowerCase()
    .split(/[\s,]+/)
    .filter((entry) => entry !== '')
    .some((entry) => entry === '*' || matchesEntry(entry, host, port));
}

/**
 * Matches a NO_PROXY entry. `example.com` and `.example.com` include subdomains, `mq1:15671` matches one port, and IP
 * addresses and networks match only themselves.
 */
function matchesEntry(entry: string, host: string, port: string): boolean {
  const network = /^([\da-f.:]+)\/(\d+)$/.exec(entry);
  if (network) return inNetwork(host, network[1] ?? '', Number(network[2]));
  const [, bracketed, plain, entryPort] = /^(?:\[(.*)\]|([^:]*|[\da-f:]+))(?::(\d+))?$/.exec(entry) ?? [];
  if (entryPort !== undefined && entryPort !== port) return false;
  const name = (bracketed ?? plain ?? entry).replace(/^\*?\./, '');
  return host === name || (net().isIP(host) === 0 && host.endsWith(`.${name}`));
}

function inNetwork(host: string, address: string, bits: number): boolean {
  const { BlockList, isIP } = net();
  const family = (text: string) => (isIP(text) === 6 ? 'ipv6' : 'ipv4');
  if (isIP(host) === 0 || isIP(address) === 0 || bits > (isIP(address) === 6 ? 128 : 32)) return false;
  const list = new BlockList();
  list.addSubnet(address, bits, family(address));
  return list.check(host, family(host));
}

const isLoopback = (host: string): boolean =>
  host === 'localhost' ||
  host.endsWith('.localhost') ||
  host === '::1' ||
  // URL parsing has already normalised an IPv4 address.
  /^127(\.\d+){3}$/.test(host);

/** Loaded lazily: only users with a proxy need it. */
const net = (): typeof import('node:net') => process.getBuiltinModule('node:net');

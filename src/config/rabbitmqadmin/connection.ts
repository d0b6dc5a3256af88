// Where and as whom rabbitmqadmin connects. v1: `make_configuration` in bin/rabbitmqadmin. v2: `SharedSettings` in config.rs.
import type { Generation, Section } from './sections.js';

export interface Connection {
  readonly url: string;
  readonly username: string;
  readonly password: string;
  /** Sentences about results that the user may not expect. */
  readonly notes: readonly string[];
}

/** Throws ConfigError with the line of an invalid value. */
export function connectionOf(section: Section, generation: Generation): Connection {
  return (generation === 'v1' ? v1Connection : v2Connection)(section, readBaseUri(section));
}

function v1Connection(section: Section, base: BaseUri | undefined): Connection {
  const { ssl = '', username, password = 'guest' } = section.values;
  const usesTls = ssl !== '' && ssl !== 'False';
  const port = base?.port ?? readPort(section) ?? '15672';
  return {
    url: buildUrl(usesTls || base?.isHttps === true, base?.host ?? readHost(section), port, readPrefix(section)),
    username: base?.username || username || 'guest',
    password: base?.password || password,
    notes: [
      usesTls && !affirmative.test(ssl) && 'TLS is on: rabbitmqadmin v1 uses it for every value of ssl except False.',
      !usesTls && base?.isHttps && 'TLS is on, as base_uri says; rabbitmqadmin v1 uses it only with ssl = True.',
      base?.hasPath && ignoredPath,
    ].filter((note) => typeof note === 'string'),
  };
}

function v2Connection(section: Section, base: BaseUri | undefined): Connection {
  const { tls = 'false', scheme = 'http', username, password = 'guest', path_prefix: prefixText } = section.values;
  if (tls !== 'true' && tls !== 'false') throw section.error('tls', 'must be true or false');
  if (scheme !== 'http' && scheme !== 'https') throw section.error('scheme', 'must be "http" or "https"');
  // The file may be one of v1 with a stray pair of quotes, and v1 would use TLS.
  const hasV1Tls = section.values.tls === undefined && affirmative.test(section.values.ssl ?? '');
  // `scheme` turns TLS on, but does not change the default port.
  const hasTlsPort = tls === 'true' || base?.isHttps === true;
  const writtenPort = base ? base.port : readPort(section);
  const port = (base?.hasStandardPort ? undefined : writtenPort) ?? (hasTlsPort ? '15671' : '15672');
  const isPortUnexpected = base ? port !== writtenPort : writtenPort === undefined && scheme === 'https' && !hasTlsPort;
  const prefix = readPrefix(section);
  return {
    url: buildUrl(
      hasTlsPort || scheme === 'https' || hasV1Tls,
      base?.host ?? readHost(section),
      port,
      prefix.replace(/\/api$/, ''),
    ),
    username: username || 'guest',
    password,
    notes: [
      hasV1Tls && 'TLS is on, as ssl says; rabbitmqadmin v2 ignores that key.',
      isPortUnexpected && `Check the port: rabbitmqadmin v2 uses ${port} for this section.`,
      prefixText !== undefined &&
        !prefix.endsWith('/api') &&
        'Check the URL: rabbitctl adds /api, and path_prefix does not end in /api.',
      Boolean(base?.username) && 'Not imported: the login in base_uri (rabbitmqadmin v2 ignores it).',
      base?.hasPath && ignoredPath,
    ].filter((note) => typeof note === 'string'),
  };
}

const affirmative = /^(true|yes|on|1)$/i;
const ignoredPath = 'Not imported: the path of base_uri (rabbitmqadmin ignores it).';

/** rabbitctl takes a final /api in a URL for the API's own, so a prefix that ends in /api needs a second one. */
const buildUrl = (usesTls: boolean, host: string, port: string, prefix: string): string =>
  `${usesTls ? 'https' : 'http'}://${host}:${port}${prefix}${prefix.endsWith('/api') ? '/api' : ''}`;

interface BaseUri {
  readonly isHttps: boolean;
  readonly host: string;
  /** As written, even if it is the standard port of the scheme. */
  readonly port: string | undefined;
  readonly hasStandardPort: boolean;
  readonly hasPath: boolean;
  /** With percent signs as written: v1 does not decode them. */
  readonly username: string;
  readonly password: string;
}

function readBaseUri(section: Section): BaseUri | undefined {
  const text = section.values.base_uri;
  if (!text) return undefined;
  const [, login = '', address] = /^https?:\/\/(?:([^/?#]*)@)?([^/?#]+)/i.exec(text) ?? [];
  if (address === undefined || !URL.canParse(text))
    throw section.error('base_uri', 'must be a URL such as https://mq1:15671');
  const url = new URL(text);
  return {
    isHttps: url.protocol === 'https:',
    host: url.hostname,
    port: /:(\d+)$/.exec(address)?.[1],
    hasStandardPort: url.port === '',
    hasPath: url.pathname !== '/',
    username: login.split(':', 1)[0] ?? '',
    password: url.password,
  };
}

function readHost(section: Section): string {
  const { hostname = 'localhost' } = section.values;
  const host = hostname.includes(':') && !hostname.startsWith('[') ? `[${hostname}]` : hostname;
  if (/^[\p{L}\p{M}\p{N}_.:[\]-]+$/u.test(host) && URL.canParse(`http://${host}:1`)) return host;
  throw section.error('hostname', 'must be only a host name or an IP address');
}

function readPort(section: Section): string | undefined {
  const { port } = section.values;
  if (port === undefined || (/^\d+$/.test(port) && Number(port) >= 1 && Number(port) <= 65_535)) return port;
  throw section.error('port', 'must be a number from 1 to 65535');
}

/** Returns '' or a path that begins with a slash and does not end in one. */
function readPrefix(section: Section): string {
  const { path_prefix: prefix = '' } = section.values;
  if (/[\s?#]/.test(prefix)) throw section.error('path_prefix', 'must be a path such as /rabbitmq');
  return prefix
    .split('/')
    .map((part) => part && `/${part}`)
    .join('');
}

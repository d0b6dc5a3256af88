import { readFile } from 'node:fs/promises';
import { ConfigError, DataError } from '../errors.js';
import { isTable, parseToml, type Table } from './toml.js';
import { expandHome } from './user-files.js';

/** A section of rabbitmqadmin's config file. The keys of v1 and v2 are distinguished by name. */
type Section = Readonly<Record<string, string | undefined>>;

/** Reads and converts a rabbitmqadmin config file. Throws DataError if it is unreadable or invalid. */
export async function importRabbitmqadminConf(file: string): Promise<string> {
  const path = expandHome(file);
  const text = await readFile(path, 'utf8').catch((cause: NodeJS.ErrnoException) => {
    throw new DataError(`${file} cannot be read: ${cause.code === 'ENOENT' ? 'there is no such file' : cause.code}`, {
      cause,
    });
  });
  return convertRabbitmqadminConf(text, file);
}

/**
 * Converts rabbitmqadmin's config file to rabbitctl's format, one cluster per section. Reads v2's TOML
 * (rabbitmqadmin-ng `config.rs`) and v1's INI (`bin/rabbitmqadmin`, Python's ConfigParser). Does not copy passwords.
 * Throws DataError for any other format.
 */
export async function convertRabbitmqadminConf(text: string, file: string): Promise<string> {
  const { sections, generation } = await parseSections(text, file);
  if (sections.size === 0) throw new DataError(`${file} has no section`, { hint: 'Sections look like [production].' });
  const clusters = [...sections].map(([name, section]) => clusterText(name, section, generation));
  return [`# Imported from ${file} (rabbitmqadmin ${generation}).`, ...clusters].join('\n\n').concat('\n');
}

type Generation = 'v1' | 'v2';

async function parseSections(
  text: string,
  file: string,
): Promise<{ sections: Map<string, Section>; generation: Generation }> {
  let failure: ConfigError;
  try {
    return { sections: tomlSections(await parseToml(text, file)), generation: 'v2' };
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    failure = error;
  }
  const sections = iniSections(text);
  if (sections === undefined) {
    throw new DataError(`${file} is not a rabbitmqadmin v1 or v2 config file`, { hint: `As TOML: ${failure.message}` });
  }
  return { sections, generation: 'v1' };
}

function tomlSections(table: Table): Map<string, Section> {
  const text = (value: unknown): string => String(value);
  return new Map(
    Object.entries(table).flatMap(([name, section]) =>
      isTable(section)
        ? [[name, Object.fromEntries(Object.entries(section).map(([key, value]) => [key, text(value)]))] as const]
        : [],
    ),
  );
}

/** Parses INI like ConfigParser: `key = value` or `key: value`, case-insensitive keys, [DEFAULT] for all sections, %% for %. */
function iniSections(text: string): Map<string, Section> | undefined {
  const sections = new Map<string, Record<string, string>>();
  let section: Record<string, string> | undefined;
  for (const line of text.split(/\r?\n/)) {
    if (/^\s*([#;].*)?$/.test(line)) continue;
    const header = /^\[(.+)\]\s*$/.exec(line)?.[1];
    const [, key, value] = /^\s*([^=:\s][^=:]*?)\s*[=:]\s*(.*?)\s*$/.exec(line) ?? [];
    if (header !== undefined) {
      section = sections.get(header) ?? {};
      sections.set(header, section);
    } else if (section !== undefined && key !== undefined) {
      section[key.toLowerCase()] = (value ?? '').replaceAll('%%', '%');
    } else {
      return undefined;
    }
  }
  const defaults = sections.get('DEFAULT') ?? {};
  sections.delete('DEFAULT');
  return new Map([...sections].map(([name, own]) => [name, { ...defaults, ...own }]));
}

// Maps rabbitctl's key to rabbitmqadmin's keys: [v1, v2].
const tlsFileKeys = {
  ca: ['ssl_ca_cert_file', 'ca_certificate_bundle_path'],
  cert: ['ssl_cert_file', 'client_certificate_file_path'],
  key: ['ssl_key_file', 'client_private_key_file_path'],
} as const;

function clusterText(name: string, section: Section, generation: Generation): string {
  const { username = 'guest', password = 'guest' } = section;
  const variable = `${name.toUpperCase().replace(/\W+/g, '_')}_RABBITMQ_PASSWORD`;
  const isGuest = username === 'guest' && password === 'guest';
  const api: Record<string, string | undefined> = {
    url: buildUrl(section, generation),
    username,
    password_env: isGuest ? undefined : variable,
    ...Object.fromEntries(
      Object.entries(tlsFileKeys).map(([key, adminKeys]) => [key, section[adminKeys[0]] ?? section[adminKeys[1]]]),
    ),
  };
  return [
    ...(isGuest
      ? []
      : [`# The password is not copied: set ${variable}, or use password_file or password_command instead.`]),
    ...describeSkippedKeys(section),
    `[clusters.${/^[\w-]+$/.test(name) ? name : JSON.stringify(name)}]`,
    `api = { ${Object.entries(api)
      .filter(([, value]) => value !== undefined)
      .map(([key, value]) => `${key} = ${JSON.stringify(value)}`)
      .join(', ')} }`,
  ].join('\n');
}

function buildUrl(section: Section, generation: Generation): string {
  const { hostname = 'localhost', base_uri: base } = section;
  const secure = generation === 'v1' ? section.ssl === 'True' : section.tls === 'true' || section.scheme === 'https';
  const baseUrl = base === undefined ? undefined : tryUrl(base);
  const isSecure = secure || baseUrl?.protocol === 'https:';
  const host = baseUrl?.hostname ?? (hostname.includes(':') && !hostname.startsWith('[') ? `[${hostname}]` : hostname);
  // v1 has the same default port with and without TLS.
  const defaultPort = isSecure && generation === 'v2' ? '15671' : '15672';
  const port = baseUrl ? baseUrl.port || defaultPort : (section.port ?? defaultPort);
  // v2's prefix includes the final /api; v1's does not.
  const prefix = (section.path_prefix ?? '')
    .replace(/\/+$/, '')
    .replace(generation === 'v2' ? /\/?api$/ : /$^/, '')
    .replace(/\/+$/, '');
  return `${isSecure ? 'https' : 'http'}://${host}:${port}${prefix && !prefix.startsWith('/') ? '/' : ''}${prefix}`;
}

function tryUrl(text: string): URL | undefined {
  try {
    return new URL(text);
  } catch {
    return undefined;
  }
}

const skipReasons: Readonly<Record<string, string>> = {
  vhost: 'use --vhost',
  virtual_host: 'use --vhost',
  declare_vhost: 'use --vhost',
  ssl_insecure: 'certificates are always verified; set ca',
  ssl_disable_hostname_verification: 'certificates are always verified; set server_name',
  request_timeout: 'use timeout',
  format: 'use --formatter',
  table_style: 'use --formatter',
};

/** Keys that are converted to rabbitctl settings. */
const importedKeys: ReadonlySet<string> = new Set([
  ...['hostname', 'port', 'path_prefix', 'base_uri', 'scheme', 'ssl', 'tls', 'username', 'password'],
  ...Object.values(tlsFileKeys).flat(),
]);

function describeSkippedKeys(section: Section): string[] {
  const lines = Object.keys(skipReasons).flatMap((key) =>
    section[key] === undefined || section[key] === 'False'
      ? []
      : [`# Not imported: ${key} = ${JSON.stringify(section[key])} (${skipReasons[key]}).`],
  );
  // Omit the values of unknown keys: they may be secrets.
  const unknown = Object.keys(section).filter((key) => !importedKeys.has(key) && !Object.hasOwn(skipReasons, key));
  return [...lines, ...unknown.map((key) => `# Not imported: ${key.replaceAll(/[^\w-]/g, '?')} (unknown key).`)];
}

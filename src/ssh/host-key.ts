import { createHash, randomBytes } from 'node:crypto';
import { appendFile, chmod, open } from 'node:fs/promises';
import { dirname } from 'node:path';
import { type CliError, ConfigError, NotPermitted, WrongHostKey } from '../errors.ts';
import { makePrivateDirectory } from '../system/make-folder.ts';
import { isWindows } from '../system/platform.ts';
import { commandHere } from '../text/advice.ts';
import {
  entriesFor,
  type HostKeyTrust,
  hashedName,
  type KnownHost,
  keyType,
  knownName,
  lookUpHostKey,
  readKnownHosts,
} from './known-hosts.ts';
import type { ResolvedHost } from './ssh-config.ts';

export interface HostKeyCheck {
  /** Host key algorithms to offer, those in known_hosts first. Otherwise a host known by its RSA key would appear changed. */
  readonly algorithms: readonly string[];
  /** Whether a certificate authority is trusted for this host: only the system's ssh can check that. */
  readonly trustsAuthority: boolean;
  /**
   * Verifies the host's key, and adds a new key to known_hosts if allowed.
   * @throws NotPermitted for an unknown, changed or revoked key, ConfigError if known_hosts cannot be written.
   */
  verify(key: Uint8Array, address: string | undefined): Promise<void>;
}

/** Reads known_hosts for a host. Throws ConfigError for a file that cannot be read. */
export async function hostKeyCheck(host: ResolvedHost, debug: (line: string) => void): Promise<HostKeyCheck> {
  const knownHosts = await readKnownHosts([...host.userKnownHosts, ...host.globalKnownHosts]);
  const name = host.hostKeyAlias?.toLowerCase() ?? knownName(host.hostname, host.port);
  const portless = host.hostKeyAlias === undefined && host.port !== 22 ? host.hostname.toLowerCase() : undefined;
  const hostEntries = [
    ...entriesFor(knownHosts, name),
    ...(portless === undefined ? [] : entriesFor(knownHosts, portless)),
  ];
  return {
    algorithms: orderedAlgorithms(hostEntries, host.hostKeyAlgorithms),
    trustsAuthority: hostEntries.some((entry) => entry.marker === 'cert-authority'),
    async verify(blob, address) {
      const key = Buffer.from(blob).toString('base64');
      const found = lookUpWithPortFallback(knownHosts, name, portless, key);
      debug(`host key ${keyType(key)} ${fingerprint(key)} of ${name}: ${found.is}`);
      if (found.is === 'changed') throw changedKeyError(name, key, found.entry);
      if (found.is === 'revoked') throw revokedKeyError(name, key, found.entry);
      if (address !== undefined && host.checkHostIp && host.hostKeyAlias === undefined) {
        const byAddress = lookUpHostKey(knownHosts, knownName(address, host.port), key);
        if (byAddress.is === 'changed') throw changedKeyError(knownName(address, host.port), key, byAddress.entry);
        if (byAddress.is === 'revoked') throw revokedKeyError(knownName(address, host.port), key, byAddress.entry);
      }
      if (found.is === 'known') return;
      if (!host.acceptNew) throw unknownKeyError(host, name, key, found.elsewhere);
      await addKnownHost(host, name, key);
      debug(`added to ${host.userKnownHosts[0] ?? 'no file'}: ${name} ${keyType(key)}`);
    },
  };
}

/** The fingerprint of a public key (base64) as OpenSSH prints it: `SHA256:…`. */
export function fingerprint(key: string): string {
  return `SHA256:${createHash('sha256').update(Buffer.from(key, 'base64')).digest('base64').replace(/=+$/, '')}`;
}

/** For a non-default port, an entry without the port also counts, but only if its key matches. */
function lookUpWithPortFallback(
  knownHosts: readonly KnownHost[],
  name: string,
  portless: string | undefined,
  key: string,
): HostKeyTrust {
  const found = lookUpHostKey(knownHosts, name, key);
  if (found.is !== 'unknown' || portless === undefined) return found;
  const plain = lookUpHostKey(knownHosts, portless, key);
  return plain.is === 'known' || plain.is === 'revoked' ? plain : found;
}

function orderedAlgorithms(entries: readonly KnownHost[], configured: readonly string[] | undefined): string[] {
  const usable = configured?.filter((name) => supportedAlgorithms.includes(name)) ?? [];
  const algorithms = usable.length > 0 ? usable : supportedAlgorithms;
  const types = new Set(entries.filter((entry) => entry.marker === 'key').map((entry) => entry.type));
  const isKnown = (algorithm: string) => types.has(algorithm.startsWith('rsa-sha2') ? 'ssh-rsa' : algorithm);
  return [...algorithms.filter(isKnown), ...algorithms.filter((algorithm) => !isKnown(algorithm))];
}

/** The algorithms that ssh2 can verify, except SHA-1 and DSA. */
const supportedAlgorithms = [
  'ssh-ed25519',
  'ecdsa-sha2-nistp256',
  'ecdsa-sha2-nistp384',
  'ecdsa-sha2-nistp521',
  'rsa-sha2-512',
  'rsa-sha2-256',
];

/** Appends the key to the user's known_hosts in one write, so that parallel logins do not interleave lines. */
async function addKnownHost(host: ResolvedHost, name: string, key: string): Promise<void> {
  const file = host.userKnownHosts[0];
  if (file === undefined) return;
  const storedName = host.hashKnownHosts ? hashedName(name, randomBytes(20)) : name;
  try {
    makePrivateDirectory(dirname(file));
    const fresh = await createIfMissing(file);
    const start = fresh || (await endsInNewline(file)) ? '' : '\n';
    await appendFile(file, `${start}${storedName} ${keyType(key)} ${key}\n`);
  } catch (error) {
    throw new ConfigError(`the new host key of ${name} cannot be added to ${file}`, {
      hint: `${(error as Error).message}\nIn the config file, set known_hosts under ssh to a file that has the key or is writable.`,
      cause: error,
    });
  }
}

async function createIfMissing(file: string): Promise<boolean> {
  try {
    await (await open(file, 'wx', 0o600)).close();
    await chmod(file, 0o600);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw error;
  }
}

async function endsInNewline(file: string): Promise<boolean> {
  await using handle = await open(file, 'r');
  const { size } = await handle.stat();
  if (size === 0) return true;
  const { bytesRead, buffer } = await handle.read(Buffer.alloc(1), 0, 1, size - 1);
  return bytesRead === 0 || buffer[0] === 0x0a;
}

function unknownKeyError(host: ResolvedHost, name: string, key: string, elsewhere: readonly KnownHost[]): CliError {
  const others = elsewhere.map((entry) => `${entry.file}:${entry.line}`).join(', ');
  const [file] = host.userKnownHosts;
  const target = file === undefined ? '~/.ssh/known_hosts' : commandHere([file]);
  return new NotPermitted(`the host key of ${name} is not known: ${keyType(key)} ${fingerprint(key)}`, {
    hint: [
      'Compare the fingerprint with the one on the machine (ssh-keygen -lf /etc/ssh/ssh_host_*_key.pub), then accept it:',
      `  with --accept-new-host-keys, or once with: ${commandHere(['ssh', host.alias])}`,
      // Windows PowerShell would append UTF-16.
      ...(isWindows
        ? []
        : [`  or: ${commandHere(['ssh-keyscan', '-p', String(host.port), host.hostname])} >> ${target}`]),
      ...(others === '' ? [] : [`The same key is already known under another name: ${others}`]),
    ].join('\n'),
  });
}

function changedKeyError(name: string, key: string, entry: KnownHost): CliError {
  return new WrongHostKey(`THE HOST KEY OF ${name} HAS CHANGED: nothing was sent`, {
    hint: [
      `Known:   ${entry.type} ${fingerprint(entry.key)} (${entry.file}:${entry.line})`,
      `Offered: ${keyType(key)} ${fingerprint(key)}`,
      'The connection may have been intercepted. If you are sure that the machine was reinstalled, run:',
      `  ${commandHere(['ssh-keygen', '-R', name, '-f', entry.file])}`,
    ].join('\n'),
  });
}

function revokedKeyError(name: string, key: string, entry: KnownHost): CliError {
  return new WrongHostKey(`the host key of ${name} is revoked: nothing was sent`, {
    hint: `${keyType(key)} ${fingerprint(key)} is marked @revoked in ${entry.file}:${entry.line}`,
  });
}

import { execFile } from 'node:child_process';
import { access, readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { listAgentKeys } from './agent-keys.js';
import { hostKeyCheck } from './host-key.js';
import { type KeyFile, readKeyFiles } from './key-files.js';
import type { ResolvedHost } from './ssh-config.js';

/**
 * Returns why this host needs the system's ssh. ssh2 does not support certificates, security keys, smart cards, PKCS#8,
 * Kerberos, revocation lists or other host key sources. Returns undefined if ssh2 suffices or there is no ssh binary.
 * Throws ConfigError for unreadable known_hosts. `signal` aborts the agent request.
 */
export async function needsOpenSsh(
  host: ResolvedHost,
  debug: (line: string) => void = () => {},
  signal?: AbortSignal,
): Promise<string | undefined> {
  if (host.options.size === 0) return undefined; // no ssh binary
  const option = (name: string) => host.options.get(name)?.[0] ?? 'none';
  if (host.certificateFiles.length > 0) return 'CertificateFile is set';
  if (option('pkcs11provider') !== 'none') return 'PKCS11Provider is set';
  if (option('revokedhostkeys') !== 'none') return 'RevokedHostKeys is set'; // uses OpenSSH's KRL format
  if (option('knownhostscommand') !== 'none') return 'KnownHostsCommand is set';
  if (['true', 'yes'].includes(option('verifyhostkeydns'))) return 'VerifyHostKeyDNS is set';
  if (option('proxyusefdpass') === 'yes') return 'ProxyUseFdpass is set';
  if (option('gssapiauthentication') === 'yes' && (await hasKerberosTicket())) return 'there is a Kerberos ticket';
  return (
    (await findUnsupportedKey(host, debug, signal)) ??
    ((await hostKeyCheck(host, () => {})).trustsAuthority ? 'known_hosts has a @cert-authority for it' : undefined)
  );
}

async function findUnsupportedKey(
  host: ResolvedHost,
  debug: (line: string) => void,
  signal: AbortSignal | undefined,
): Promise<string | undefined> {
  const files = await readKeyFiles(host.identityFiles, () => {});
  for (const { path, blob, content } of files) {
    if (await exists(`${path}-cert.pub`)) return `there is a certificate for ${path}`;
    const publicLine = await readFile(`${path}.pub`, 'utf8').catch(() => content);
    const type =
      describeUnsupportedType(publicLine.split(' ')[0] ?? '') ??
      describeUnsupportedType(blob?.toString('latin1', 4, 60) ?? '');
    if (type) return `${path} is ${type}`;
  }
  const keysInAgent = await listAgentKeys(host.identityAgent, {
    connectDeadline: host.connectDeadline,
    skip: (name, reason) => debug(`${host.alias}: ${name}: ${reason}`),
    ...(signal && { signal }),
  });
  const usable = host.identitiesOnly
    ? keysInAgent.filter((key) => files.some((file) => file.blob?.equals(key.blob)))
    : keysInAgent;
  const type = usable.map((key) => describeUnsupportedType(key.type)).find((found) => found !== undefined);
  if (type) return `the agent holds ${type}`;
  const pkcs8File = files.find((file) => isPkcs8(file) && !keysInAgent.some((key) => file.blob?.equals(key.blob)));
  return pkcs8File && `${pkcs8File.path} is in PKCS#8 format`;
}

/** A private key as openssl writes it: ssh2 has no reader for it. */
function isPkcs8({ content }: KeyFile): boolean {
  return /^-----BEGIN (ENCRYPTED )?PRIVATE KEY-----/m.test(content);
}

function describeUnsupportedType(type: string): string | undefined {
  if (/^[\w-]+-cert-v0\d@openssh\.com/.test(type)) return 'a certificate';
  return /^sk-(ssh|ecdsa)-/.test(type) ? 'a security key' : undefined;
}

/** Uses klist, which checks every cache type (KCM:, API:, KEYRING:) and ignores expired tickets. */
async function hasKerberosTicket(): Promise<boolean> {
  const failure = await promisify(execFile)('klist', ['-s'], { timeout: 2000 }).then(
    () => undefined,
    (error: { code?: unknown }) => error,
  );
  if (failure === undefined) return true;
  return typeof failure.code === 'number' ? false : hasTicketCache();
}

/** Used without klist: looks for a ticket cache at KRB5CCNAME or the default path. */
async function hasTicketCache(): Promise<boolean> {
  const name = process.env.KRB5CCNAME ?? `FILE:/tmp/krb5cc_${process.getuid?.() ?? 0}`;
  return name.startsWith('FILE:') || name.startsWith('/') ? exists(name.replace(/^FILE:/, '')) : true;
}

function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  );
}

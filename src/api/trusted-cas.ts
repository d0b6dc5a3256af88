import { readdir, readFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { getCACertificates } from 'node:tls';
import { throwIfLocal } from '../system/local-failure.ts';
import { isWindows } from '../system/platform.ts';

/** The bundles of Debian and Alpine, Red Hat, Fedora, SUSE, and of macOS and the BSDs. */
const systemBundles = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/ssl/ca-bundle.pem',
  '/etc/ssl/cert.pem',
];

/**
 * The CAs to trust without the setting `ca`, in PEM: those of the runtime, the system and the variables that curl reads.
 * A file that cannot be read adds none, and the handshake then reports the unknown CA.
 */
export async function trustedCas(env: NodeJS.ProcessEnv = process.env, windows = isWindows): Promise<string[]> {
  const directories = (env.SSL_CERT_DIR ?? '').split(delimiter).filter(Boolean);
  const inDirectories = await Promise.all(directories.map(hashedFiles));
  // The runtime ignores NODE_EXTRA_CA_CERTS once it is given a list.
  const named = [env.SSL_CERT_FILE, env.CURL_CA_BUNDLE, env.NODE_EXTRA_CA_CERTS].flatMap((file) => file || []);
  // On Windows, any user could create C:\etc.
  const files = [...named, ...inDirectories.flat(), ...(windows ? [] : systemBundles)];
  const texts = await Promise.all(files.map((file) => readFile(file, 'latin1').catch(asEmpty)));
  const found = [...texts, ...getCACertificates('default'), ...(windows ? getCACertificates('system') : [])].flatMap(
    (text) => text.match(certificatePattern) ?? [],
  );
  return [...new Map(found.map((pem) => [pem.replace(/\s/g, ''), pem])).values()];
}

const certificatePattern = /-----BEGIN (?:TRUSTED )?CERTIFICATE-----[^-]+-----END (?:TRUSTED )?CERTIFICATE-----/g;

/** Like OpenSSL, takes only the names that `openssl rehash` makes. */
async function hashedFiles(directory: string): Promise<readonly string[]> {
  const names = await readdir(directory).catch(() => []);
  return names.filter((name) => /^[\da-f]{8}\.\d+$/.test(name)).map((name) => join(directory, name));
}

function asEmpty(error: unknown): string {
  throwIfLocal(error);
  return '';
}

import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { throwIfLocal } from '../system/local-failure.ts';
import { decodeAsciiFormat } from '../text/text-lines.ts';
import { type AgentKey, listAgentKeys, StringReader } from './agent-keys.ts';
import type { ResolvedHost } from './ssh-config.ts';

/** A login key, from the agent or a file. */
export interface Identity {
  /** For messages: the path, or the agent's comment. */
  readonly name: string;
  /** The public key in its wire form; undefined for an encrypted file of an old format. */
  readonly blob: Buffer | undefined;
  /** The agent's socket when the agent signs. */
  readonly agent: string | undefined;
  /** The key file, if rabbitctl signs. */
  readonly file: KeyFile | undefined;
}

/**
 * The keys for a host in the order of OpenSSH: keys of the agent that the configuration names, the agent's other keys
 * (unless IdentitiesOnly), then key files that the agent does not have.
 */
export async function identitiesFor(
  host: ResolvedHost,
  skip: (name: string, reason: string) => void,
): Promise<Identity[]> {
  const { identityFiles, identityAgent, connectDeadline } = host;
  const [files, keysInAgent] = await Promise.all([
    readKeyFiles(identityFiles, skip),
    listAgentKeys(identityAgent, { connectDeadline, skip }),
  ]);
  const usable = keysInAgent.filter((key) => supportedKeyTypes.includes(key.type));
  const named = files.flatMap((file) =>
    usable.filter((key) => file.blob?.equals(key.blob)).map((key) => fromAgent(key, host)),
  );
  const isNamed = (key: AgentKey) => named.some((identity) => identity.blob?.equals(key.blob));
  const others = host.identitiesOnly ? [] : usable.filter((key) => !isNamed(key)).map((key) => fromAgent(key, host));
  const fromFiles = files
    .filter((file) => file.isPrivate && !usable.some((key) => file.blob?.equals(key.blob)))
    .map((file) => ({ name: file.path, blob: file.blob, agent: undefined, file }));
  return [...named, ...others, ...fromFiles];
}

/** Describes a key for messages: `name (SHA256:…)`. */
export function describeIdentity({ name, blob }: Identity): string {
  if (blob === undefined) return name;
  return `${name} (SHA256:${createHash('sha256').update(blob).digest('base64').replace(/=+$/, '')})`;
}

const supportedKeyTypes = [
  'ssh-ed25519',
  'ssh-rsa',
  'ecdsa-sha2-nistp256',
  'ecdsa-sha2-nistp384',
  'ecdsa-sha2-nistp521',
];

function fromAgent(key: AgentKey, host: ResolvedHost): Identity {
  return {
    name: `${key.comment || key.type} from the agent`,
    blob: key.blob,
    agent: host.identityAgent,
    file: undefined,
  };
}

/** A private key file that exists. */
export interface KeyFile {
  readonly path: string;
  readonly content: string;
  /** The public key in wire format; undefined if it cannot be read without the passphrase. */
  readonly blob: Buffer | undefined;
  readonly encrypted: boolean;
  /** False when the file holds only a public key: it then only names a key of the agent. */
  readonly isPrivate: boolean;
}

/** Reads the identity files in order. Calls `skip` for missing or unreadable ones. */
export async function readKeyFiles(
  paths: readonly string[],
  skip: (path: string, reason: string) => void,
): Promise<KeyFile[]> {
  const files = await Promise.all(paths.map((path) => readKeyFile(path, skip)));
  return files.filter((file) => file !== undefined);
}

async function readKeyFile(path: string, skip: (path: string, reason: string) => void): Promise<KeyFile | undefined> {
  const publicKeyText = await readFile(`${path}.pub`).then(decodeAsciiFormat, () => '');
  const content = await readFile(path).then(decodeAsciiFormat, (error: NodeJS.ErrnoException) => {
    throwIfLocal(error);
    skip(path, error.code === 'ENOENT' ? 'no such file' : (error.code ?? error.message));
    return '';
  });
  if (content === '') {
    // `IdentityFile x` with only x.pub on disk names a key that the agent has.
    const blob = publicBlob(publicKeyText);
    return blob && { path, content, blob, encrypted: false, isPrivate: false };
  }
  const publicKey = publicBlob(content);
  if (publicKey) return { path, content, blob: publicKey, encrypted: false, isPrivate: false };
  const header = parseOpenSshKeyHeader(content);
  const encrypted =
    header?.encrypted ?? /^Proc-Type: 4,ENCRYPTED|BEGIN ENCRYPTED PRIVATE KEY|^Encryption: aes/m.test(content);
  return { path, content, blob: header?.blob ?? publicBlob(publicKeyText), encrypted, isPrivate: true };
}

/** The key of a `type base64 comment` line. */
function publicBlob(text: string): Buffer | undefined {
  const [, type, base64] = /^((?:sk-)?(?:ssh|ecdsa)-[\w@.-]+) ([A-Za-z0-9+/=]+)/.exec(text.trimStart()) ?? [];
  if (type === undefined || base64 === undefined) return undefined;
  return Buffer.from(base64, 'base64');
}

/** OpenSSH's own format keeps the public key in clear, also when the private one is encrypted. */
function parseOpenSshKeyHeader(content: string): { encrypted: boolean; blob: Buffer } | undefined {
  const [, base64] = /BEGIN OPENSSH PRIVATE KEY-----([A-Za-z0-9+/=\s]+)-----END/.exec(content) ?? [];
  if (base64 === undefined) return undefined;
  const data = Buffer.from(base64, 'base64');
  const magic = 'openssh-key-v1\0';
  if (data.toString('latin1', 0, magic.length) !== magic) return undefined;
  try {
    const reader = new StringReader(data, magic.length);
    const cipher = reader.next().toString();
    reader.next(); // the key derivation's name
    reader.next(); // and its options
    reader.skip(4); // how many keys: always one
    return { encrypted: cipher !== 'none', blob: Buffer.from(reader.next()) };
  } catch {
    return undefined;
  }
}

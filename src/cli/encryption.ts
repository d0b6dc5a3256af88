import { createCipheriv, createDecipheriv, getCipherInfo, getHashes, pbkdf2Sync, randomBytes } from 'node:crypto';
import { commandToType } from '../advice.js';
import { hasFeature } from '../cluster/capabilities.js';
import type { NodeVersion } from '../cluster/cluster.js';
import { CheckFailed, DataError, UsageError } from '../errors.js';
import { decodeTerm, encodeTerm } from '../format/erlang/external-term.js';
import { parseErlang } from '../format/erlang/parse.js';
import { printErlang } from '../format/erlang/print.js';
import { Atom, type Term, Tuple } from '../format/erlang/term.js';
import { integer, option, optional, secret, text } from './flags/input.js';

/** Options of encode, decode, encrypt_conf_value and decrypt_conf_value. */
export const encryptionFlags = {
  cipher: option('cipher; the default depends on the node version'),
  hash: option('hash; the default depends on the node version'),
  iterations: integer('hash iterations; the default depends on the node version', undefined),
};

export const passphrase = secret(optional(text('passphrase; if omitted, read from stdin or a prompt')));

interface EncryptionInput {
  readonly cipher: string | undefined;
  readonly hash: string | undefined;
  readonly iterations: number | undefined;
}

/**
 * Fills omitted parameters with the defaults of the node's version. Contacts no node if all three are given. Propagates
 * errors from `version`.
 */
export async function resolveEncryption(
  { cipher, hash, iterations }: EncryptionInput,
  version: () => Promise<NodeVersion>,
): Promise<Encryption> {
  if (cipher !== undefined && hash !== undefined && iterations !== undefined) return { cipher, hash, iterations };
  const defaults = defaultEncryption((await version()).rabbitmq);
  return {
    cipher: cipher ?? defaults.cipher,
    hash: hash ?? defaults.hash,
    iterations: iterations ?? defaults.iterations,
  };
}

/**
 * Returns the version whose banner to print. If all three parameters are given, contacts no node and selects the newest
 * banner.
 */
export async function bannerVersion(
  { cipher, hash, iterations }: EncryptionInput,
  version: () => Promise<NodeVersion>,
): Promise<string> {
  return [cipher, hash, iterations].includes(undefined) ? (await version()).rabbitmq : '';
}

/** Validates the given parameters. Throws like `checkEncryption`. */
export function checkEncryptionFlags({
  cipher = 'aes_256_cbc',
  hash = 'sha512',
  iterations = 1,
}: Partial<EncryptionInput>): void {
  checkEncryption({ cipher, hash, iterations });
}

/** Validates the term and the encryption parameters before connecting. Only the passphrase can come from stdin. */
export function checkEncryptInput(value: string | undefined, flags: Partial<EncryptionInput>): void {
  checkEncryptionFlags(flags);
  if (value === undefined) throw new UsageError('the value to encrypt is missing');
  parseTermArgument(value);
}

/** The part of a command's context that encrypting needs. */
interface EncryptContext {
  readonly args: { readonly value: string | undefined; readonly passphrase: string | undefined };
  readonly flags: EncryptionInput;
  readonly readSecret: (prompt: string) => Promise<string>;
  readonly version: () => Promise<NodeVersion>;
}

/** Encrypts the term argument and returns Base64. Reads the passphrase if it is not an argument. */
export async function encryptArgument({ args, flags, readSecret, version }: EncryptContext): Promise<string> {
  const passphrase = args.passphrase ?? (await readSecret('Passphrase: '));
  const encryption = await resolveEncryption(flags, version);
  return encryptValue(encodeTerm(parseTermArgument(args.value ?? '')), passphrase, encryption);
}

/** Parses an Erlang term. Throws DataError if it is invalid. */
function parseTermArgument(text: string): Term {
  try {
    return parseErlang(text);
  } catch (error) {
    throw new DataError(`${text} is not a valid Erlang term`, { cause: error });
  }
}

/** Extracts the Base64 from `{encrypted,<<"…">>}` or rabbitmq.conf's `encrypted:…`. Throws DataError for anything else. */
export function extractCiphertext(text: string): string {
  if (text.startsWith('encrypted:')) return text.slice('encrypted:'.length);
  const term = parseTermArgument(text);
  const [tag, encrypted] = term instanceof Tuple ? term.items : [new Atom('encrypted'), term];
  const bytes = Array.isArray(encrypted) ? String.fromCharCode(...(encrypted as number[])) : encrypted;
  if (tag instanceof Atom && tag.name === 'encrypted' && typeof bytes === 'string')
    return bytes.replace(/^encrypted:/, '');
  throw new DataError(`${text} is not an encrypted value`, { hint: 'Expected {encrypted,<<"…">>} or encrypted:….' });
}

/** Returns a binary unchanged and other terms in Erlang syntax. Character lists are quoted, as seen on 4.0.5 and 4.3.6. */
export const formatPlaintext = (term: Term): string =>
  typeof term === 'string' ? term : printErlang(term, { otp: 27 });

interface Encryption {
  /** The Erlang name: `aes_256_cbc`. */
  readonly cipher: string;
  readonly hash: string;
  readonly iterations: number;
}

/** Returns a version's default encryption parameters (rabbit_pbe; checked on 3.8.9, 3.10.8, 4.0.5 and 4.3.6). */
const defaultEncryption = (version: string): Encryption =>
  hasFeature(version, 'fast_default_encryption')
    ? { cipher: 'aes_128_cbc', hash: 'sha256', iterations: 1 }
    : { cipher: 'aes_256_cbc', hash: 'sha512', iterations: 1000 };

/**
 * Base64 of salt, initialisation vector and cipher text: the key is PBKDF2 of the passphrase, the text is padded to the
 * cipher's blocks (credentials_obfuscation_pbe).
 */
function encryptValue(plaintext: Uint8Array, passphrase: string, encryption: Encryption): string {
  const { name, info } = resolveCipher(encryption);
  const salt = randomBytes(16);
  const vector = randomBytes(info.ivLength ?? 0);
  const cipher = createCipheriv(name, deriveKey(passphrase, salt, encryption, info.keyLength), vector);
  return Buffer.concat([salt, vector, cipher.update(plaintext), cipher.final()]).toString('base64');
}

/** Returns the plaintext. Throws the runtime's crypto error for a wrong passphrase, cipher or hash. */
function decryptValue(encrypted: string, passphrase: string, encryption: Encryption): Buffer {
  const { name, info } = resolveCipher(encryption);
  const bytes = Buffer.from(encrypted, 'base64');
  const start = 16 + (info.ivLength ?? 0);
  const [salt, vector] = [bytes.subarray(0, 16), bytes.subarray(16, start)];
  const decipher = createDecipheriv(name, deriveKey(passphrase, salt, encryption, info.keyLength), vector);
  return Buffer.concat([decipher.update(bytes.subarray(start)), decipher.final()]);
}

/**
 * Throws DataError with rabbitmqctl's message for an unknown cipher or hash, and CheckFailed for a cipher that only the
 * node tool supports.
 */
function checkEncryption(encryption: Encryption): void {
  resolveCipher(encryption);
  const { hash, iterations } = encryption;
  if (!getHashes().includes(hashName(hash))) throw badArgument('The requested hash is not supported');
  if (!Number.isInteger(iterations) || iterations < 1) {
    throw badArgument('The requested number of iterations is incorrect');
  }
}

function resolveCipher({ cipher }: Encryption) {
  const name = cipher.replaceAll('_', '-');
  const info = /^[a-z0-9_]+$/.test(cipher) ? getCipherInfo(name) : undefined;
  if (info === undefined) throw badArgument('The requested cipher is not supported.');
  // Erlang also pads in other modes; OpenSSL does not.
  if (info.mode !== 'cbc') {
    throw new CheckFailed(`${cipher} is not supported: rabbitctl supports only CBC ciphers`, {
      hint: `Use the node tool: ${commandToType('on-node', ['rabbitmqctl', 'encode'], { node: 'NODE' })} …`,
    });
  }
  return { name, info };
}

function deriveKey(passphrase: string, salt: Buffer, { hash, iterations }: Encryption, length: number): Buffer {
  return pbkdf2Sync(passphrase, salt, iterations, length, hashName(hash));
}

/** Erlang's sha is SHA-1. */
const hashName = (hash: string): string => (hash === 'sha' ? 'sha1' : hash.replace('_', '-'));

const badArgument = (reason: string): DataError => new DataError(`Bad argument: ${reason}`);

/** Decrypts a term. Throws CheckFailed with rabbitmqctl's message on failure. */
export function decryptTerm(encrypted: string, passphrase: string, encryption: Encryption): Term {
  try {
    return decodeTerm(decryptValue(encrypted, passphrase, encryption));
  } catch (error) {
    throw new CheckFailed(
      'Failed to decrypt the value. Things to check: is the passphrase correct? Are the cipher and hash algorithms the same as those used for encryption?',
      { cause: error },
    );
  }
}

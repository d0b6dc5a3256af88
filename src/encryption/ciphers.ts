import { createCipheriv, createDecipheriv, getCipherInfo, getHashes, pbkdf2Sync, randomBytes } from 'node:crypto';
import { CheckFailed, DataError } from '../errors.ts';
import { decodeTerm } from '../format/erlang/external-term.ts';
import type { Term } from '../format/erlang/term.ts';
import { commandToType } from '../text/advice.ts';
import { hasFeature } from '../versions/capabilities.ts';

export interface Encryption {
  /** The Erlang name: `aes_256_cbc`. */
  readonly cipher: string;
  readonly hash: string;
  readonly iterations: number;
}

/** Returns a version's default encryption parameters (rabbit_pbe; checked on 3.8.9, 3.10.8, 4.0.5 and 4.3.6). */
export const defaultEncryption = (version: string): Encryption =>
  hasFeature(version, 'fast_default_encryption')
    ? { cipher: 'aes_128_cbc', hash: 'sha256', iterations: 1 }
    : { cipher: 'aes_256_cbc', hash: 'sha512', iterations: 1000 };

/**
 * Base64 of salt, initialisation vector and cipher text: the key is PBKDF2 of the passphrase, the text is padded to the
 * cipher's blocks (credentials_obfuscation_pbe).
 */
export function encryptValue(plaintext: Uint8Array, passphrase: string, encryption: Encryption): string {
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
export function checkEncryption(encryption: Encryption): void {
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

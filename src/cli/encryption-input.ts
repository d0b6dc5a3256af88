import { checkEncryption, defaultEncryption, type Encryption, encryptValue } from '../cluster/encrypted-value.js';
import { UsageError } from '../errors.js';
import { encodeTerm } from '../format/external-term-encode.js';
import type { Context } from './context.js';
import { parseTermArgument } from './erlang-input.js';
import { integer, option, optional, secret, text } from './input.js';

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
  version: Context<unknown, unknown>['version'],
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
  version: Context<unknown, unknown>['version'],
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

type EncryptContext = Pick<
  Context<{ readonly value: string | undefined; readonly passphrase: string | undefined }, EncryptionInput>,
  'args' | 'flags' | 'readSecret' | 'version'
>;

/** Encrypts the term argument and returns Base64. Reads the passphrase if it is not an argument. */
export async function encryptArgument({ args, flags, readSecret, version }: EncryptContext): Promise<string> {
  const passphrase = args.passphrase ?? (await readSecret('Passphrase: '));
  const encryption = await resolveEncryption(flags, version);
  return encryptValue(encodeTerm(parseTermArgument(args.value ?? '')), passphrase, encryption);
}

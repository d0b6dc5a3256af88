import { integer, option, optional, secret, text } from '../cli/flags/input.ts';
import type { NodeVersion } from '../cluster/cluster.ts';
import { DataError, UsageError } from '../errors.ts';
import { encodeTerm } from '../format/erlang/external-term.ts';
import { parseErlang } from '../format/erlang/parse.ts';
import { printErlang } from '../format/erlang/print.ts';
import { Atom, type Term, Tuple } from '../format/erlang/term.ts';
import { checkEncryption, defaultEncryption, type Encryption, encryptValue } from './ciphers.ts';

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

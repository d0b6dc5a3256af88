import { createHash, pbkdf2Sync, randomBytes } from 'node:crypto';
import type { Node } from '../cluster/cluster.ts';

/** The broker's own modules `rabbit_password_hashing_NAME`. */
export const hashingAlgorithms: readonly string[] = ['sha256', 'sha512', 'md5', 'pbkdf2_sha256'];

const saltLength = (algorithm: string): number => (algorithm === 'pbkdf2_sha256' ? 16 : 4);

/** Returns the salt and the salted hash in Base64, as rabbit_password does. */
export function hashPassword(
  password: string,
  algorithm = 'sha256',
  salt: Uint8Array = randomBytes(saltLength(algorithm)),
): string {
  const hash =
    algorithm === 'pbkdf2_sha256'
      ? pbkdf2Sync(password, salt, 600_000, 32, 'sha256')
      : createHash(algorithm).update(salt).update(password).digest();
  return Buffer.concat([salt, hash]).toString('base64');
}

/** The fields of a user in definitions. */
interface Credential {
  readonly password?: unknown;
  readonly password_hash?: unknown;
  readonly hashing_algorithm?: unknown;
}

/** Returns whether the user has this password; undefined if a plugin's algorithm made the hash. */
export function hasPassword(user: Credential, password: string): boolean | undefined {
  const known = knownPassword(user);
  if (known !== undefined) return known === password;
  const name = String(user.hashing_algorithm ?? 'rabbit_password_hashing_sha256');
  const algorithm = hashingAlgorithms.find((each) => name === `rabbit_password_hashing_${each}`);
  if (algorithm === undefined) return undefined;
  const hash = Buffer.from(String(user.password_hash), 'base64');
  return hashPassword(password, algorithm, hash.subarray(0, saltLength(algorithm))) === hash.toString('base64');
}

/** Returns undefined if it cannot be told, as for two hashes. */
export function haveSamePassword(one: Credential, other: Credential): boolean | undefined {
  const [first, second] = [knownPassword(one), knownPassword(other)];
  if (first !== undefined) return hasPassword(other, first);
  return second === undefined ? undefined : hasPassword(one, second);
}

/** No password counts as the empty one: an import stores its hash for a new user, and neither allows a login. */
function knownPassword({ password, password_hash }: Credential): string | undefined {
  if (typeof password === 'string') return password;
  return password === undefined && !password_hash ? '' : undefined;
}

/** True if the login's password is also that of `user`. False with a token, because no password is known then. */
export async function fitsLogin(user: Credential, login: Node['login']): Promise<boolean> {
  return login !== undefined && hasPassword(user, await login.password()) === true;
}

import { DataError, NotFound, NotOverHttp } from '../errors.ts';
import { readExportedList } from './definitions.ts';
import { type Given, given } from './given.ts';
import { type ManagementApi, path } from './management-api.ts';
import { expectList, expectObject } from './shapes.ts';

export interface User {
  readonly name?: string;
  /** A list; on 3.8 one string with commas. `tagsOf` reads both. */
  readonly tags?: readonly string[] | string;
  /** From 4.4, only `withPasswords` has it. */
  readonly password_hash?: string;
  readonly has_password?: boolean;
  readonly hashing_algorithm?: string;
  readonly limits?: Readonly<Record<string, unknown>> | readonly unknown[];
}

/** The PUT body for a user. PUT replaces the whole user, so an omitted password is removed. */
export type UserDefinition = { readonly tags: string | readonly string[] } & (
  | { readonly password: string }
  | { readonly password_hash: string; readonly hashing_algorithm?: string }
);

/** Needs the tag administrator, like all calls in this file. */
export async function listUsers(api: ManagementApi): Promise<readonly User[]> {
  return expectList(api, await api.request('GET', path`users`));
}

/** Throws NotFound. */
export async function getUser(api: ManagementApi, name: string): Promise<User> {
  return expectObject(api, await api.request('GET', path`users/${name}`));
}

/** Creates or replaces a user. To keep an existing password, send `existingPasswordFields`. */
export async function putUser(api: ManagementApi, name: string, definition: UserDefinition): Promise<void> {
  await api.request('PUT', path`users/${name}`, { body: definition });
}

/** Throws NotFound. */
export async function deleteUser(api: ManagementApi, name: string): Promise<void> {
  await api.request('DELETE', path`users/${name}`);
}

/**
 * Adds the password hashes that the server has left out, from the definitions, and drops users who were deleted
 * meanwhile. Throws NotOverHttp if the definitions lack a hash too.
 */
export async function withPasswords(api: ManagementApi, users: readonly User[]): Promise<readonly User[]> {
  const known = users.map((user) => (user.has_password === false ? { ...user, password_hash: '' } : user));
  if (known.every(({ password_hash }) => password_hash !== undefined)) return known;
  const exported = new Map((await readExportedList(api, 'users'))?.map((user: User) => [user.name, user]));
  return known.flatMap((user) => {
    if (user.password_hash !== undefined) return user;
    const found = exported.get(user.name);
    if (found === undefined && exported.size > 0) return [];
    // An empty hash for a user who has a password was hidden.
    const isShown = found?.password_hash || (found && user.has_password === undefined);
    return { ...user, ...existingPasswordFields(isShown ? found : user) };
  });
}

/** Like `withPasswords` for one user. Throws NotFound. */
export async function withPassword(api: ManagementApi, user: User): Promise<User> {
  const [found] = await withPasswords(api, [user]);
  if (found === undefined) throw new NotFound(`user ${user.name} was deleted meanwhile`);
  return found;
}

/** Returns the PUT fields that preserve the password of a user from `withPasswords`. Throws NotOverHttp. */
export function existingPasswordFields(user: User) {
  const { password_hash, hashing_algorithm } = given('password of the user', user);
  return { password_hash, hashing_algorithm };
}

export function tagsOf(user: User): readonly string[] {
  const tags = typeof user.tags === 'string' ? user.tags.split(',') : (user.tags ?? []);
  return tags.map((tag) => tag.trim()).filter((tag) => tag !== '');
}

/**
 * Reads a user, applies `change` and writes the whole user back, because PUT resets omitted fields. Throws the error
 * from `missing` if the user does not exist, and NotOverHttp for users that RabbitMQ 4.2 protects from HTTP.
 */
export async function changeUser(
  api: ManagementApi,
  name: string,
  change: (user: Given<'user', User>) => UserDefinition | Promise<UserDefinition>,
  missing: (cause: NotFound) => Error,
): Promise<void> {
  try {
    const user = given('user', await getUser(api, name));
    const { tags, ...changed } = await change(user);
    const list = typeof tags === 'string' ? tags.split(',') : tags;
    if (list.some((tag) => /,|^\s|\s$|[^\x00-\x7f]/.test(tag))) {
      throw new NotOverHttp('HTTP would alter tags that have commas, surrounding spaces or non-ASCII characters');
    }
    // A server that returns tags as a string does not accept a list.
    await putUser(api, name, { ...changed, tags: typeof user.tags === 'string' ? list.join(',') : list });
  } catch (error) {
    if (error instanceof NotFound) throw missing(error);
    if (!isProtectedUser(error)) throw error;
    throw new NotOverHttp('HTTP cannot change users with the tag protected', { cause: error });
  }
}

/** Detects the refusal (since 4.2) to change a user with the tag protected. The node tool can change such users. */
export const isProtectedUser = (error: unknown): error is DataError =>
  error instanceof DataError && /protected user/i.test(error.message);

/** Like rabbitmqctl, exits with 69 if the broker's credential validator rejects the password. */
export async function explainRejectedPassword(put: Promise<void>): Promise<void> {
  try {
    await put;
  } catch (error) {
    if (!(error instanceof DataError) || error.message !== 'credential_validation_failed') throw error;
    // The HTTP response does not name the violated rule.
    throw new DataError('the password does not meet the broker’s password rules', {
      exitCode: 69,
      hint: 'See credential_validator.* in the broker’s configuration.',
      cause: error,
    });
  }
}

/** The name of the user that `api` logs in as, as the broker knows it. */
export async function whoAmI(api: ManagementApi): Promise<string> {
  return (await getCurrentUser(api)).name;
}

export interface CurrentUser {
  readonly name: string;
  /** `administrator`, `monitoring`, … */
  readonly tags: readonly string[];
  /** Another backend than RabbitMQ's own database grants its permissions. Older versions do not say. */
  readonly isExternal?: true;
}

/** The user that `api` logs in as. */
export async function getCurrentUser(api: ManagementApi): Promise<CurrentUser> {
  const {
    name = '',
    tags = [],
    is_internal_user,
  } = expectObject<User & { readonly is_internal_user?: boolean }>(api, await api.request('GET', path`whoami`));
  // A comma-separated string up to 3.8.
  const list = typeof tags === 'string' ? tags.split(',').filter(Boolean) : tags;
  return { name, tags: list, ...(is_internal_user === false && { isExternal: true }) };
}

/** True for an administrator whose permissions the broker stores itself, unlike those from LDAP or a token. */
export const setsOwnPermissions = (user: CurrentUser | undefined): boolean =>
  user?.tags.includes('administrator') === true && !user.isExternal;

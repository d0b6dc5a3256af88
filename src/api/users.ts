import { type ManagementApi, path } from './management-api.js';
import { expectList, expectObject } from './shapes.js';

export interface User {
  readonly name?: string;
  /** A list; on 3.8 one string with commas. `tagsOf` reads both. */
  readonly tags?: readonly string[] | string;
  readonly password_hash?: string;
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

/** Creates or replaces a user. To keep an existing password, send the hash from `getUser`. */
export async function putUser(api: ManagementApi, name: string, definition: UserDefinition): Promise<void> {
  await api.request('PUT', path`users/${name}`, { body: definition });
}

/** Throws NotFound. */
export async function deleteUser(api: ManagementApi, name: string): Promise<void> {
  await api.request('DELETE', path`users/${name}`);
}

/** Returns the PUT fields that preserve the password. */
export function existingPasswordFields({ password_hash = '', hashing_algorithm }: User) {
  return { password_hash, ...(hashing_algorithm === undefined ? {} : { hashing_algorithm }) };
}

export function tagsOf(user: User): readonly string[] {
  const tags = typeof user.tags === 'string' ? user.tags.split(',') : (user.tags ?? []);
  return tags.map((tag) => tag.trim()).filter((tag) => tag !== '');
}

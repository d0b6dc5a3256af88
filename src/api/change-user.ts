import { DataError, NotFound, NotOverHttp } from '../errors.js';
import type { ManagementApi } from './management-api.js';
import { getUser, putUser, type User, type UserDefinition } from './users.js';

/**
 * Reads a user, applies `change` and writes the whole user back, because PUT resets omitted fields. Throws the error
 * from `missing` if the user does not exist, and NotOverHttp for users that RabbitMQ 4.2 protects from HTTP.
 */
export async function changeUser(
  api: ManagementApi,
  name: string,
  change: (user: User) => UserDefinition,
  missing: (cause: NotFound) => Error,
): Promise<void> {
  try {
    const user = await getUser(api, name);
    const { tags, ...changed } = change(user);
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

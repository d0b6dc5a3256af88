import { LoginRefused } from '../../api/errors.js';
import { isFound } from '../../api/is-found.js';
import { type ManagementApi, path } from '../../api/management-api.js';
import { listUserPermissions, putPermission } from '../../api/permissions.js';
import { getUser, keptPassword, putUser, tagsOf } from '../../api/users.js';
import { CheckFailed, NotFound } from '../../errors.js';

const everything = { configure: '.*', write: '.*', read: '.*' } as const;

/** True if the user exists, has the administrator tag and has permissions in the default virtual host. Throws API errors. */
export async function isAdministrator(api: ManagementApi, name: string): Promise<boolean> {
  try {
    const [user, permissions] = await Promise.all([getUser(api, name), listUserPermissions(api, name)]);
    return tagsOf(user).includes('administrator') && permissions.some(({ vhost }) => vhost === '/');
  } catch (error) {
    if (error instanceof NotFound) return false;
    throw error;
  }
}

/**
 * Creates an administrator and verifies its login. An existing user gets the tag and keeps its password and
 * permissions. Calls `password` only if needed. Throws CheckFailed if the new user cannot log in.
 */
export async function makeAdministrator(
  api: ManagementApi,
  name: string,
  password: () => Promise<string>,
): Promise<void> {
  if (await isFound(getUser(api, name))) {
    const user = await getUser(api, name);
    const tags = tagsOf(user);
    if (!tags.includes('administrator')) {
      await putUser(api, name, { ...keptPassword(user), tags: [...tags, 'administrator'].join(',') });
    }
    await allow(api, name);
    return;
  }
  const secret = await password();
  await putUser(api, name, { password: secret, tags: 'administrator' });
  await allow(api, name);
  try {
    await api.request('GET', path`whoami`, { login: { username: name, password: secret } });
  } catch (error) {
    if (!(error instanceof LoginRefused)) throw error;
    throw new CheckFailed(`user ${name} was created but cannot log in with its password`, { cause: error });
  }
}

async function allow(api: ManagementApi, name: string): Promise<void> {
  const there = await listUserPermissions(api, name);
  if (!there.some(({ vhost }) => vhost === '/')) await putPermission(api, '/', name, everything);
}

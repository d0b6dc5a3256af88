import { LoginRefused } from '../../api/errors.js';
import { isFound } from '../../api/is-found.js';
import { type ManagementApi, path } from '../../api/management-api.js';
import { listUserPermissions, putPermission } from '../../api/permissions.js';
import { existingPasswordFields, getUser, putUser, tagsOf } from '../../api/users.js';
import { CheckFailed, NotFound } from '../../errors.js';

const fullPermissions = { configure: '.*', write: '.*', read: '.*' } as const;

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
export async function ensureAdministrator(
  api: ManagementApi,
  name: string,
  password: () => Promise<string>,
): Promise<void> {
  if (await isFound(getUser(api, name))) {
    const user = await getUser(api, name);
    const tags = tagsOf(user);
    if (!tags.includes('administrator')) {
      await putUser(api, name, { ...existingPasswordFields(user), tags: [...tags, 'administrator'].join(',') });
    }
    await grantDefaultVhost(api, name);
    return;
  }
  const secret = await password();
  await putUser(api, name, { password: secret, tags: 'administrator' });
  await grantDefaultVhost(api, name);
  try {
    await api.request('GET', path`whoami`, { login: { username: name, password: secret } });
  } catch (error) {
    if (!(error instanceof LoginRefused)) throw error;
    throw new CheckFailed(`user ${name} was created but cannot log in with its password`, { cause: error });
  }
}

async function grantDefaultVhost(api: ManagementApi, name: string): Promise<void> {
  const permissions = await listUserPermissions(api, name);
  if (!permissions.some(({ vhost }) => vhost === '/')) await putPermission(api, '/', name, fullPermissions);
}

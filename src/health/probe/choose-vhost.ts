// Finds the virtual host in which the login may send the messages of a probe.

import { LoginRefused } from '../../api/errors.js';
import { type ManagementApi, path } from '../../api/management-api.js';
import { listUserPermissions } from '../../api/permissions.js';
import { isFound } from '../../api/refusals.js';
import { getCurrentUser } from '../../api/users.js';
import { listVhosts } from '../../api/vhosts.js';
import { preparedVhost } from '../../cluster/probe-names.js';
import { NotPermitted } from '../../errors.js';
import { commandToType, lines } from '../../text/advice.js';

/** Returns the prepared virtual host, or `id` to create one. Throws NotPermitted if the login can use neither. */
export async function chooseVhost(api: ManagementApi, id: string): Promise<string> {
  const [{ name, tags }, vhosts] = await Promise.all([getCurrentUser(api), listVhosts(api, ['name'])]);
  const exists = vhosts.some((vhost) => vhost.name === preparedVhost);
  const isOpen = exists && (await mayEnter(api, preparedVhost));
  // The broker opens a new virtual host only to a user of its own database.
  if (tags.includes('administrator')) return isOpen && !(await hasInternalPermission(api, name)) ? preparedVhost : id;
  if (isOpen) return preparedVhost;
  const username = 'ADMINISTRATOR';
  throw new NotPermitted(`the user ${name} is no administrator, and has no access to a virtual host ${preparedVhost}`, {
    hint: lines(
      'An administrator can prepare that virtual host once:',
      !exists && commandToType('add_vhost', [preparedVhost], { username }),
      commandToType('set_permissions', [name, '.*', '.*', '.*'], { vhost: preparedVhost, username }),
    ),
  });
}

/** Throws NotPermitted if the login cannot enter the virtual host that it has created. */
export async function requireEntry(api: ManagementApi, vhost: string): Promise<void> {
  if (await mayEnter(api, vhost)) return;
  throw new NotPermitted('the authentication backend of this login gives it no access to a new virtual host', {
    hint: `In that backend, such as LDAP or OAuth 2, give the login full permissions in the virtual host ${preparedVhost}. To create it: ${commandToType('add_vhost', [preparedVhost])}`,
  });
}

/** The exchanges of a virtual host are closed even to an administrator without access. */
async function mayEnter(api: ManagementApi, vhost: string): Promise<boolean> {
  try {
    const query = { columns: 'name', disable_stats: true };
    return await isFound(api.request('GET', path`exchanges/${vhost}`, { query }));
  } catch (error) {
    if (error instanceof NotPermitted && !(error instanceof LoginRefused)) return false;
    throw error;
  }
}

async function hasInternalPermission(api: ManagementApi, user: string): Promise<boolean> {
  const permissions = listUserPermissions(api, user);
  return (await isFound(permissions)) && (await permissions).some(({ vhost }) => vhost === preparedVhost);
}

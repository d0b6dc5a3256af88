// Finds the virtual host in which the login may send the messages of a probe.

import type { ManagementApi } from '../../api/management-api.ts';
import { isFound } from '../../api/refusals.ts';
import { getCurrentUser, getUser } from '../../api/users.ts';
import { listVhosts } from '../../api/vhosts.ts';
import { hiddenVhosts } from '../../checks/facts/missing-data.ts';
import { preparedVhost } from '../../cluster/probe-names.ts';
import { NotPermitted } from '../../errors.ts';
import { commandToType, lines } from '../../text/advice.ts';

interface Choice {
  readonly vhost: string;
  /** For a connection that the broker refuses. */
  readonly advice?: string;
}

/** Chooses the prepared virtual host, or `id` to create one. Throws NotPermitted if the login can do neither. */
export async function chooseVhost(api: ManagementApi, id: string): Promise<Choice> {
  const { name, tags, isExternal } = await getCurrentUser(api);
  const isAdministrator = tags.includes('administrator');
  // The broker opens a new virtual host only to a user of its own database.
  if (isAdministrator && !isExternal && (await isFound(getUser(api, name)))) return { vhost: id };
  const [vhosts, hidden] = await Promise.all([listVhosts(api, ['name']), hiddenVhosts(api)]);
  const exists = vhosts.some((vhost) => vhost.name === preparedVhost);
  // HTTP lets an administrator into every virtual host, so only the connection shows what the backend allows.
  if (isAdministrator) {
    const advice = lines(
      `This login comes from another backend, such as LDAP or OAuth 2. There, give it full permissions in the virtual host ${preparedVhost}.`,
      !exists && `The probe uses that virtual host once it exists: ${commandToType('add_vhost', [preparedVhost])}`,
    );
    return { vhost: exists ? preparedVhost : id, advice };
  }
  if (exists && !hidden.includes(preparedVhost)) return { vhost: preparedVhost };
  const username = 'ADMINISTRATOR';
  throw new NotPermitted(`the user ${name} is no administrator, and has no access to a virtual host ${preparedVhost}`, {
    hint: lines(
      'An administrator can prepare that virtual host once:',
      !exists && commandToType('add_vhost', [preparedVhost], { username }),
      commandToType('set_permissions', [name, '.*', '.*', '.*'], { vhost: preparedVhost, username }),
    ),
  });
}

import { NotPermitted } from '../errors.js';
import { LoginRefused } from './errors.js';
import { mapNotFound } from './is-found.js';
import type { ManagementApi } from './management-api.js';
import { noSuchVhost } from './no-such-vhost.js';
import { getVhost, listVhosts } from './vhosts.js';

/**
 * Throws rabbitmqctl's error if the virtual host does not exist. Only administrators may fetch one by name; for other
 * users, checks the list of visible virtual hosts and rethrows NotPermitted if it is not there.
 */
export async function checkVhost(api: ManagementApi, vhost: string): Promise<void> {
  try {
    await mapNotFound(getVhost(api, vhost), noSuchVhost(vhost));
  } catch (error) {
    if (!(error instanceof NotPermitted) || error instanceof LoginRefused) throw error;
    const visibleVhosts = await listVhosts(api, ['name']);
    if (!visibleVhosts.some(({ name }) => name === vhost)) throw error;
  }
}

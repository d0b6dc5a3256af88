import { mapNotFound } from './is-found.js';
import type { ManagementApi } from './management-api.js';
import { noSuchUser } from './no-such-user.js';
import { noSuchVhost } from './no-such-vhost.js';
import { getUser } from './users.js';
import { getVhost } from './vhosts.js';

/** Throws rabbitmqctl's error if the permission's user (exit 67) or virtual host (exit 69) does not exist. */
export async function checkUserAndVhost(
  api: ManagementApi,
  { user, vhost }: { readonly user: string; readonly vhost: string },
): Promise<void> {
  await mapNotFound(getUser(api, user), noSuchUser(user));
  await mapNotFound(getVhost(api, vhost), noSuchVhost(vhost, 69));
}

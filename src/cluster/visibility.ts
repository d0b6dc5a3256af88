import type { ManagementApi } from '../api/management-api.js';
import { type CurrentUser, getCurrentUser } from '../api/who-am-i.js';

/**
 * True if HTTP lists everything for the user. Other users silently see only their own objects or those in their virtual
 * hosts.
 */
export const canSeeAllObjects = ({ tags }: CurrentUser): boolean =>
  tags.some((tag) => tag === 'administrator' || tag === 'monitoring');

/** Awaits a cluster-wide list and warns on stderr if HTTP filters it for this user. rabbitmqctl would list everything. */
export async function warnIfFiltered<T>(
  api: ManagementApi,
  note: (line: string) => void,
  list: Promise<T>,
): Promise<T> {
  const [items, user] = await Promise.all([list, getCurrentUser(api)]);
  if (!canSeeAllObjects(user)) note(`user "${user.name}" sees only its own objects; the tag monitoring shows all`);
  return items;
}

/** Call this before trusting a 404, which RabbitMQ also sends for a wrong path prefix. Throws ApiUnavailable then. */
export async function requireManagementApi(api: ManagementApi): Promise<void> {
  await getCurrentUser(api);
}

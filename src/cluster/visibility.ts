import { AccessRefused } from '../api/errors.js';
import type { ManagementApi } from '../api/management-api.js';
import { isFound } from '../api/refusals.js';
import { getExchange } from '../api/topology.js';
import { type CurrentUser, getCurrentUser } from '../api/users.js';
import { listVhosts } from '../api/vhosts.js';
import { NotPermitted } from '../errors.js';
import { commandToType } from '../text/advice.js';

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

/** Lists the virtual hosts that HTTP shows. `onlyFor` names the user if others may be hidden from it. */
export async function visibleVhosts(api: ManagementApi): Promise<{ names: readonly string[]; onlyFor?: string }> {
  const [vhosts, user] = await Promise.all([listVhosts(api, ['name']), getCurrentUser(api)]);
  return { names: vhosts.map(({ name = '' }) => name), ...(!canSeeAllObjects(user) && { onlyFor: user.name }) };
}

/**
 * Call this before trusting a 404. RabbitMQ also sends it for a wrong path prefix (throws ApiUnavailable), and 4.3 for
 * everything in a virtual host that is closed to the user (throws NotPermitted).
 */
export async function requireVisibility(api: ManagementApi, vhost: string | undefined): Promise<void> {
  const user = await getCurrentUser(api);
  if (vhost === undefined || user.tags.includes('administrator')) return;
  const isListed = (await listVhosts(api, ['name'])).some(({ name }) => name === vhost);
  const isCertain = canSeeAllObjects(user) ? !isListed || !(await isHidden(api, vhost)) : isListed;
  if (isCertain) return;
  throw new NotPermitted(
    `user "${user.name}" has no access to virtual host "${vhost}", so the object may still exist`,
    {
      hint: `Check the name of the virtual host. An administrator can list the permissions: ${commandToType('list_user_permissions', [user.name])}`,
    },
  );
}

/** As `requireVisibility`, but a closed virtual host only warns: it may also be absent, which --idempotently accepts. */
export async function warnIfClosed(api: ManagementApi, vhost: string, note: (line: string) => void): Promise<void> {
  try {
    await requireVisibility(api, vhost);
  } catch (error) {
    if (!(error instanceof NotPermitted)) throw error;
    note(error.message);
  }
}

/** Call this before trusting an empty list of a listed virtual host. Throws AccessRefused if its objects are hidden. */
export async function requireOpenVhost(api: ManagementApi, vhost: string): Promise<void> {
  const { name: username, tags } = await getCurrentUser(api);
  if (tags.includes('monitoring') && !tags.includes('administrator') && (await isHidden(api, vhost)))
    throw new AccessRefused(`user "${username}" has no permissions in virtual host "${vhost}"`, { username });
}

/** The tag monitoring lists closed virtual hosts, too. 4.3 answers 404 even for their built-in exchanges. */
async function isHidden(api: ManagementApi, vhost: string): Promise<boolean> {
  try {
    return !(await isFound(getExchange(api, vhost, 'amq.direct')));
  } catch (error) {
    // A version that refuses openly hides nothing.
    if (error instanceof NotPermitted) return false;
    throw error;
  }
}

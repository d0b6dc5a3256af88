import { AccessRefused, closedVhostsError, ownPermissionsHint } from '../api/errors.ts';
import { type ManagementApi, path, type RequestOptions, vhostOfPath } from '../api/management-api.ts';
import { getOverview } from '../api/overview.ts';
import { type CurrentUser, getCurrentUser, setsOwnPermissions } from '../api/users.ts';
import { listVhosts } from '../api/vhosts.ts';
import { asUnknown, NotFound } from '../errors.ts';
import { hasFeature } from '../versions/capabilities.ts';
import { aroundRequests } from './retry.ts';
import { canSeeAllObjects } from './visibility.ts';

/**
 * RabbitMQ can answer 404 both for a missing object and for a virtual host that is closed to the login, in the same
 * words. The returned API throws NotFound only for the first, and AccessRefused for the second. `username` is
 * undefined with a token.
 */
export function tellingForbiddenFromMissing(api: ManagementApi, username: string | undefined): ManagementApi {
  let user: CurrentUser | undefined;
  return aroundRequests(api, async (_method, send, _isStreamed, target, options) => {
    try {
      return await send();
    } catch (error) {
      const vhost = vhostOfPath(target);
      if (vhost === undefined) throw error;
      const asked = withLimits(api, options);
      if (error instanceof AccessRefused && username !== undefined) {
        user ??= await getCurrentUser(asked).catch(asUnknown);
        if (!setsOwnPermissions(user)) throw error;
        const hint = ownPermissionsHint(username, vhost);
        throw new AccessRefused(error.message, { username, isAdministrator: true, hint, cause: error });
      }
      if (!(error instanceof NotFound)) throw error;
      user ??= await getCurrentUser(asked);
      const access = await accessTo(asked, user, vhost);
      if (access === 'not the cause') throw error;
      throw closedVhostsError(username, [vhost], '', access === 'closed or missing' ? ', or it does not exist' : '');
    }
  });
}

async function accessTo(api: ManagementApi, user: CurrentUser, vhost: string) {
  if (user.tags.includes('administrator')) return 'not the cause';
  try {
    // Every login with permissions in a virtual host may list its policies.
    await api.request('GET', path`policies/${vhost}`, { query: { columns: 'name' } });
    return 'not the cause';
  } catch (error) {
    // This broker refuses a closed virtual host with 401, so its 404 had another cause.
    if (error instanceof AccessRefused) return 'not the cause';
    if (!(error instanceof NotFound)) throw error;
  }
  if (canSeeAllObjects(user))
    return (await listVhosts(api, ['name'])).some(({ name }) => name === vhost) ? 'closed' : 'not the cause';
  const { rabbitmq_version: version = '' } = await getOverview(api, ['rabbitmq_version']);
  return hasFeature(version, 'closed_vhost_looks_missing') ? 'closed or missing' : 'not the cause';
}

/** The further questions end when the refused request would have ended. */
function withLimits(api: ManagementApi, options: RequestOptions = {}): ManagementApi {
  const { body: _body, chunks: _chunks, query: _query, headers: _headers, asText: _asText, ...limits } = options;
  return {
    ...aroundRequests(api, (_method, send) => send()),
    request: (method, target, own) => api.request(method, target, { ...limits, ...own }),
  };
}

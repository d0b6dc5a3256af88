import { type ManagementApi, path } from '../../api/management-api.js';
import type { Overview } from '../../api/overview.js';
import { streamItems } from '../../api/shapes.js';
import { getCurrentUser } from '../../api/users.js';
import { listVhosts } from '../../api/vhosts.js';
import { joinNames } from '../finding.js';

/**
 * Returns the virtual hosts whose queues and policies the server silently omits from this user's lists. Needs the tag
 * monitoring, which shows the names of all virtual hosts. Throws API errors.
 */
export async function hiddenVhosts(api: ManagementApi): Promise<readonly string[]> {
  if ((await getCurrentUser(api)).tags.includes('administrator')) return [];
  const hidden = new Set((await listVhosts(api, ['name'])).flatMap(({ name }) => name ?? []));
  // Only administrators may list permissions. Every virtual host has exchanges, and their list has the same filter.
  const query = { columns: 'vhost', disable_stats: true };
  for await (const exchanges of streamItems<{ readonly vhost: string }>(api, path`exchanges`, query))
    for (const { vhost } of exchanges) hidden.delete(vhost);
  return [...hidden];
}

export const hiddenVhostsReason = (names: readonly string[]): string =>
  `the user has no access to the virtual host${names.length === 1 ? '' : 's'} ${joinNames(names)}`;

/** The reason for both `management.disable_stats` and `management_agent.disable_metrics_collector`. */
export const statisticsOff = 'the management statistics are off';

export const queueWithoutStatistics = 'a queue that is down or new has no statistics';

export const whyNoRates = ({ disable_stats: isOff }: Overview): string =>
  isOff === true ? statisticsOff : 'the setting management.rates_mode is none';

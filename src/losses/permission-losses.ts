import { isDeepStrictEqual } from 'node:util';
import { isRecentVersion } from '../api/overview.ts';
import { listUserPermissions, listUserTopicPermissions } from '../api/permissions.ts';
import { unlessNotFound } from '../api/refusals.ts';
import type { Loss } from '../queues/loss.ts';
import { hasFeature } from '../versions/capabilities.ts';
import { type ClosingContext, closingLosses } from './closing-losses.ts';

interface PermissionChange {
  readonly username: string;
  /** The default is every virtual host. */
  readonly vhost?: string;
  /** The new patterns, and the exchange of a topic permission. Absent if the permissions are cleared. */
  readonly wanted?: Readonly<Record<string, string>>;
}

/** The `sideEffects` of a change of permissions, after which newer brokers close the user's connections. */
export async function permissionLosses(
  context: ClosingContext,
  { username, vhost, wanted }: PermissionChange,
  httpError: unknown,
): Promise<readonly Loss[]> {
  const { cluster } = context;
  const closes = (version = '') => hasFeature(version, 'permission_changes_disconnect');
  const find = (kept: readonly unknown[]) =>
    closingLosses(
      context,
      (client) => client.user === username && client.vhost === (vhost ?? client.vhost) && !kept.includes(client.vhost),
      httpError,
    );
  if (httpError !== undefined) {
    // The version costs more than the question, so it is asked last.
    const found = find([]);
    const isHarmless = await found.then(({ length }) => length === 0).catch(() => false);
    return isHarmless || !closes((await cluster.version()).rabbitmq) ? [] : found;
  }
  if (!(await isRecentVersion(cluster.api, closes))) return [];
  const list = wanted && 'exchange' in wanted ? listUserTopicPermissions : listUserPermissions;
  const present = wanted === undefined ? [] : ((await unlessNotFound(list(cluster.api, username))) ?? []);
  const unchanged = present.filter((one) => isDeepStrictEqual(one, { ...one, ...wanted }));
  const kept = unchanged.map((one) => one.vhost);
  return vhost !== undefined && kept.includes(vhost) ? [] : find(kept);
}

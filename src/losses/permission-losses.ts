import { isDeepStrictEqual } from 'node:util';
import { ApiUnavailable } from '../api/errors.ts';
import { type ManagementApi, path } from '../api/management-api.ts';
import { getOverview } from '../api/overview.ts';
import { listUserPermissions, listUserTopicPermissions } from '../api/permissions.ts';
import { unlessNotFound } from '../api/refusals.ts';
import { NotFound, NotPermitted } from '../errors.ts';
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
  const find = (kept: readonly unknown[]) =>
    closingLosses(
      context,
      (client) => client.user === username && client.vhost === (vhost ?? client.vhost) && !kept.includes(client.vhost),
      httpError,
      vhost,
    );
  if (httpError !== undefined) {
    // The version costs more than the question, so it is asked last.
    const found = find([]);
    const isHarmless = await found.then(({ length }) => length === 0).catch(() => false);
    return isHarmless || !closes((await cluster.version()).rabbitmq) ? [] : found;
  }
  if (!(await closesOverHttp(cluster.api))) return [];
  const list = wanted && 'exchange' in wanted ? listUserTopicPermissions : listUserPermissions;
  const present = wanted === undefined ? [] : ((await unlessNotFound(list(cluster.api, username))) ?? []);
  const unchanged = present.filter((one) => isDeepStrictEqual(one, { ...one, ...wanted }));
  const kept = unchanged.map((one) => one.vhost);
  return vhost !== undefined && kept.includes(vhost) ? [] : find(kept);
}

const closes = (version = '') => hasFeature(version, 'permission_changes_disconnect');

/** Prefers `/api/version`, because the overview waits for a silent peer. A node without that path is too old to close. */
async function closesOverHttp(api: ManagementApi): Promise<boolean> {
  const answer = await api.request('GET', path`version`).catch((error: unknown) => {
    if (error instanceof NotFound) return false;
    // A proxy may allow only some paths.
    const isBlocked = error instanceof ApiUnavailable && error.why === 'not-management';
    if (isBlocked || error instanceof NotPermitted) return undefined;
    throw error;
  });
  if (answer === false) return false;
  // A product that is built on RabbitMQ may report its own version there.
  const isRabbits =
    typeof answer === 'string' && /^\d+\.\d+\.\d+/.test(answer) && hasFeature(answer, 'version_over_http');
  return closes(isRabbits ? answer : (await getOverview(api, ['rabbitmq_version'])).rabbitmq_version);
}

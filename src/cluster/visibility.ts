import { closedVhostsError, TagNeeded } from '../api/errors.ts';
import { type HealthCheckResponse, healthCheckIfSupported } from '../api/health.ts';
import { type ManagementApi, type Path, path } from '../api/management-api.ts';
import { getOverview, identityColumns } from '../api/overview.ts';
import { listUserPermissions } from '../api/permissions.ts';
import { isFound } from '../api/refusals.ts';
import { streamItems } from '../api/shapes.ts';
import { type CurrentUser, getCurrentUser } from '../api/users.ts';
import { listVhosts } from '../api/vhosts.ts';
import { collectItems, type Items } from '../async/items.ts';
import { NotPermitted, type ReportGap } from '../errors.ts';
import { commandToType } from '../text/advice.ts';
import { hasFeature } from '../versions/capabilities.ts';
import { isProbeVhost } from './probe-names.ts';

/**
 * True if HTTP lists everything for the user. Other users silently see only their own objects or those in their virtual
 * hosts.
 */
export const canSeeAllObjects = ({ tags }: CurrentUser): boolean =>
  tags.some((tag) => tag === 'administrator' || tag === 'monitoring');

interface Reporter {
  readonly reportGap: ReportGap;
}

/** Reports `gap` beside what was `found`. Throws it if that is nothing, which must not pass for "there is nothing". */
export function reportHidden({ reportGap }: Reporter, found: number, gap: NotPermitted | undefined): void {
  if (gap === undefined) return;
  if (found === 0) throw gap;
  reportGap(gap);
}

type ListContext = Reporter & { readonly cluster: { readonly api: ManagementApi } };

/** Awaits a list that HTTP may limit to the user's own `objects`, and reports that. rabbitmqctl would list everything. */
export async function ownList<Item>(
  context: ListContext,
  objects: string,
  list: Promise<readonly Item[]>,
): Promise<readonly Item[]> {
  const [items, gap] = await Promise.all([list, othersObjectsGap(context.cluster.api, objects)]);
  reportHidden(context, items.length, gap);
  return items;
}

/** As `ownList`, for a list that arrives in batches. */
export async function ownItems<Item>(
  context: ListContext,
  objects: string,
  list: Promise<Items<Item>>,
): Promise<Items<Item>> {
  const [items, gap] = await Promise.all([list, othersObjectsGap(context.cluster.api, objects)]);
  if (gap === undefined) return items;
  const own = await collectItems(items);
  reportHidden(context, own.length, gap);
  return (async function* () {
    yield own;
  })();
}

/** The error for a user from whom the connections, channels and consumers of other users are hidden. */
export async function othersObjectsGap(api: ManagementApi, objects: string): Promise<TagNeeded | undefined> {
  const user = await getCurrentUser(api);
  if (canSeeAllObjects(user)) return undefined;
  const message = `the answer may be incomplete: user "${user.name}" sees only its own ${objects}`;
  return new TagNeeded(message, { tag: 'monitoring', username: user.name });
}

/**
 * Like `healthCheckIfSupported`, but throws NotPermitted instead of a pass that covers only a part of the cluster. A
 * failure is true for any user.
 */
export async function wholeHealthCheck(api: ManagementApi, check: Path): Promise<HealthCheckResponse | undefined> {
  const verdict = await healthCheckIfSupported(api, check);
  // On a single node, the broker passes the quorum check before it looks at any queue.
  if (!verdict?.ok || verdict.answer.reason === 'single node cluster') return verdict;
  const gap = await healthCheckGap(api, check);
  if (gap !== undefined) throw gap;
  return verdict;
}

/** The health checks that ignore what the user cannot see, with the test of what it must see. */
const filteredChecks = [
  ['health/checks/virtual-hosts', unlistedVhostsGap],
  ['health/checks/node-is-quorum-critical', hiddenVhostsGap],
  ['health/checks/quorum-queues-without-elected-leaders/all-vhosts', hiddenVhostsGap],
] as const;

/** The error for a user to whom a pass of this check proves nothing. */
async function healthCheckGap(api: ManagementApi, check: Path): Promise<NotPermitted | undefined> {
  const gapOf = filteredChecks.find(([start]) => check.startsWith(start))?.[1];
  return gapOf !== undefined && (await mayFilterHealthChecks(api)) ? gapOf(api) : undefined;
}

/** False only for an administrator, and for a release that is known to filter no health check. */
export async function mayFilterHealthChecks(api: ManagementApi): Promise<boolean> {
  if ((await getCurrentUser(api)).tags.includes('administrator')) return false;
  const { rabbitmq_version: version } = await getOverview(api, identityColumns);
  return !version || !hasFeature(version, 'unfiltered_health_checks');
}

/** The error for a user who cannot list all virtual hosts. */
export async function unlistedVhostsGap(api: ManagementApi): Promise<NotPermitted | undefined> {
  const user = await getCurrentUser(api);
  return canSeeAllObjects(user) ? undefined : unlistedVhostsError(user);
}

function unlistedVhostsError({ name }: CurrentUser): TagNeeded {
  const message = `the answer may be incomplete: user "${name}" sees only the virtual hosts in which it has permissions`;
  return new TagNeeded(message, { tag: 'monitoring', username: name });
}

/** The error for a user from whom the queues and policies of some virtual hosts are hidden, or may be. */
export async function hiddenVhostsGap(api: ManagementApi): Promise<NotPermitted | undefined> {
  return (await unlistedVhostsGap(api)) ?? closedVhostsGap(api, await hiddenVhosts(api));
}

export async function closedVhostsGap(
  api: ManagementApi,
  vhosts: readonly string[],
): Promise<NotPermitted | undefined> {
  if (vhosts.length === 0) return undefined;
  return closedVhostsError((await getCurrentUser(api)).name, vhosts, 'the answer is incomplete: ');
}

/**
 * Returns the virtual hosts whose queues and policies the server silently omits from this user's lists. Throws API errors,
 * and TagNeeded without the tag monitoring, which shows the names of all virtual hosts.
 */
export async function hiddenVhosts(api: ManagementApi): Promise<readonly string[]> {
  const user = await getCurrentUser(api);
  if (user.tags.includes('administrator')) return [];
  if (!canSeeAllObjects(user)) throw unlistedVhostsError(user);
  const hidden = new Set((await listVhosts(api, ['name'])).flatMap(({ name }) => name ?? []));
  // Only administrators may list permissions. Every virtual host has exchanges, and their list has the same filter.
  const query = { columns: 'vhost', disable_stats: true };
  for await (const exchanges of streamItems<{ readonly vhost: string }>(api, path`exchanges`, query))
    for (const { vhost } of exchanges) hidden.delete(vhost);
  return [...hidden].filter((name) => !isProbeVhost(name));
}

/**
 * Returns the virtual hosts that have shovels, but whose shovel states the server omits even for an administrator. Only
 * the permissions of an internal user can be read, and another backend may grant more: so a virtual host with a
 * `reported` shovel is open.
 */
export async function vhostsOfHiddenShovels(
  api: ManagementApi,
  reported: readonly { readonly vhost?: string }[],
): Promise<readonly string[]> {
  const { name, tags } = await getCurrentUser(api);
  if (!tags.includes('administrator')) return [];
  const permissions = listUserPermissions(api, name);
  if (!(await isFound(permissions))) return [];
  const open = new Set([...(await permissions), ...reported].map(({ vhost }) => vhost));
  const hidden = new Set<string>();
  for await (const shovels of streamItems<{ readonly vhost: string }>(api, path`parameters/shovel`, {
    columns: 'vhost',
  }))
    for (const { vhost } of shovels) if (!open.has(vhost)) hidden.add(vhost);
  return [...hidden];
}

/** Lists the virtual hosts that HTTP shows to the user. */
export const visibleVhosts = async (api: ManagementApi): Promise<readonly string[]> =>
  (await listVhosts(api, ['name'])).map(({ name = '' }) => name);

/**
 * Call this before trusting a 404. RabbitMQ also sends it for a wrong path prefix (throws ApiUnavailable). Throws
 * NotPermitted if the user's list of virtual hosts cannot confirm that this one is absent.
 */
export async function requireVisibility(api: ManagementApi, vhost: string | undefined): Promise<void> {
  const user = await getCurrentUser(api);
  if (vhost === undefined || canSeeAllObjects(user)) return;
  if ((await listVhosts(api, ['name'])).some(({ name }) => name === vhost)) return;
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

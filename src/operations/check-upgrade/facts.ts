import { TagNeeded } from '../../api/errors.ts';
import { type FeatureFlag, listFeatureFlags } from '../../api/feature-flags.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { type ClusterNode, listNodes } from '../../api/nodes.ts';
import { getOverview, hasStatisticsDisabled, type Overview } from '../../api/overview.ts';
import { asRecord } from '../../api/shapes.ts';
import { getCurrentUser } from '../../api/users.ts';
import { type FlagMember, fromOverview, fromRow } from '../../checks/features/flag-guard.ts';
import { distinctVersions } from '../../checks/nodes/versions.ts';
import type { Hop } from '../../checks/upgrade/path.ts';
import { isProviderPolicyName } from '../../definitions/own-objects.ts';
import { CheckFailed } from '../../errors.ts';
import { seriesOf } from '../../versions/capabilities.ts';
import { newestKnownPatch } from '../../versions/upgrade-path.ts';
import { versionsBetween } from '../upgrade-via/route.ts';

/** What several checks need. `from` is the lowest running version, and `to` the target. */
export interface Facts extends Hop {
  readonly api: ManagementApi;
  readonly hops: readonly Hop[];
  /** The known versions of the nodes, lowest first. */
  readonly running: readonly string[];
  readonly permitted: readonly string[];
  /** Of whichever node answered. */
  readonly overview: Overview;
  readonly nodes: readonly (ClusterNode & { readonly version: string | undefined })[];
  readonly flagMembers: readonly FlagMember[];
  readonly flags: readonly FeatureFlag[];
  readonly hasStatistics: boolean;
}

/** Throws TagNeeded, CheckFailed if the version is unknown, and API errors. */
export async function readFacts(api: ManagementApi, target: string, permitted: readonly string[]): Promise<Facts> {
  const user = await getCurrentUser(api);
  // For other users, the server silently shortens its lists.
  if (!user.tags.includes('administrator')) {
    const message = `${user.name} may not see all queues, policies and feature flags`;
    throw new TagNeeded(message, { tag: 'administrator', username: user.name });
  }
  const [overview, rows, flags, lacksStatistics] = await Promise.all([
    getOverview(api),
    listNodes(api, ['name', 'type', 'running', 'rabbitmq_version', 'applications', 'enabled_plugins']),
    listFeatureFlags(api),
    hasStatisticsDisabled(api),
  ]);
  const nodes = rows.map((row) => ({
    ...row,
    version: row.name === overview.node ? overview.rabbitmq_version : fromRow({ ...row, running: true }).version,
  }));
  const flagMembers = rows.map((row) =>
    row.name === overview.node ? fromOverview(row.name ?? '', overview) : fromRow(row),
  );
  const running = distinctVersions([overview.rabbitmq_version, ...nodes.map(({ version }) => version)]);
  const [from] = running;
  if (from === undefined)
    throw new CheckFailed(`${api.url} reports no RabbitMQ version`, { hint: 'Is this the URL of the management API?' });
  const to = fullVersion(target, running);
  const stops = [...versionsBetween(running, to, []), to];
  const hops = stops.map((stop, index) => ({ from: stops[index - 1] ?? from, to: stop }));
  return {
    api,
    from,
    to,
    hops,
    running,
    permitted,
    overview,
    nodes,
    flagMembers,
    flags,
    hasStatistics: !lacksStatistics,
  };
}

/** A series stands for its newest patch that the tables know or a node runs. */
function fullVersion(target: string, running: readonly string[]): string {
  if (target !== seriesOf(target)) return target;
  const patches = [newestKnownPatch(target), ...running.filter((version) => seriesOf(version) === target)];
  return distinctVersions(patches).at(-1) ?? `${target}.0`;
}

/** Names a hop's version. One between two series is `4.2.x`, because a plan takes the newest patch that has a package. */
export function hopName({ hops }: Pick<Facts, 'hops'>, version: string): string {
  const isBetween = hops.slice(0, -1).some(({ from, to }) => to === version && seriesOf(from) !== seriesOf(to));
  return isBetween ? `${seriesOf(version)}.x` : version;
}

/** Whether only those who run the nodes should change a policy. */
export const isProviderPolicy = ({ overview }: Facts, name: string, isOperatorPolicy: boolean): boolean =>
  (isOperatorPolicy && asRecord(overview).is_op_policy_updating_enabled === false) || isProviderPolicyName(name);

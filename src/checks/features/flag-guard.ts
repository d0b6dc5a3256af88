// A feature flag cannot be disabled again. Whatever enables or advises one asks this file about all members first.

import type { FeatureFlag } from '../../api/feature-flags.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { type ClusterNode, listNodes } from '../../api/nodes.ts';
import { getOverview, type Overview } from '../../api/overview.ts';
import { CheckFailed } from '../../errors.ts';
import type { ToolNode } from '../../queues/ask-queues.ts';
import { delayingType } from '../../queues/rules/routes.ts';
import { script } from '../../ssh/script.ts';
import { commandToType } from '../../text/advice.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { askEach } from '../facts/node-queries.ts';
import { type Finding, joinNames } from '../finding.ts';
import { distinctVersions } from '../nodes/versions.ts';

/** What decides about flags, for one member. Undefined means unknown. */
export interface FlagMember {
  readonly name: string;
  readonly isDown?: boolean;
  readonly version?: string | undefined;
  readonly hasDelayedPlugin?: boolean | undefined;
}

type Obstacle = Pick<Finding<string>, 'problem' | 'advice'>;

const toText = (found: Obstacle | undefined): string | undefined =>
  found?.advice === undefined ? found?.problem : `${found.problem}. ${found.advice}`;

export const flagObstacle = (members: readonly FlagMember[]) => toText(flagProblem(members));
export const khepriObstacle = (members: readonly FlagMember[]) => toText(khepriProblem(members));

/** Returns why no flag may be enabled or advised, or undefined if all members run one version. */
export function flagProblem(members: readonly FlagMember[]): Obstacle | undefined {
  const namesOf = (some: readonly FlagMember[]) => joinNames(some.map(({ name }) => name));
  const advice = `See the state of the members: ${commandToType('list_nodes')}`;
  if (members.length === 0) return { problem: 'the members of the cluster are unknown', advice };
  const down = members.filter(({ isDown }) => isDown);
  if (down.length > 0) return { problem: `not all members run: ${namesOf(down)}`, advice: 'Start them first' };
  const unseen = members.filter(({ version }) => !version);
  if (unseen.length > 0) return { problem: `the version of ${namesOf(unseen)} could not be read`, advice };
  const versions = distinctVersions(members.map(({ version }) => version));
  if (versions.length === 1) return undefined;
  const groups = versions.map((one) => `${one} on ${namesOf(members.filter(({ version }) => version === one))}`);
  return { problem: `the members run different versions (${groups.join('; ')})`, advice: 'Upgrade all of them first' };
}

/**
 * Like `flagProblem`, for khepri_db. The broker accepts that flag beside a member of 3.13, which may then copy the
 * metadata to paths that 4.x does not read.
 */
export function khepriProblem(members: readonly FlagMember[]): Obstacle | undefined {
  const obstacle = flagProblem(members);
  if (obstacle !== undefined) return obstacle;
  for (const { name, version = '', hasDelayedPlugin } of members) {
    if (!hasFeature(version, 'upgradable_khepri'))
      return {
        problem: `${version} with Khepri can never be upgraded to 4.x, and khepri_db cannot be disabled`,
        advice: 'Upgrade to 4.2 first, and enable it there',
      };
    if (hasDelayedPlugin === undefined)
      return {
        problem: `${name} does not list its exchange types, so it may have delayed messages, which khepri_db deletes`,
      };
    // The plugin keeps them in Mnesia, whose files the migration deletes (rabbit_khepri.erl).
    if (hasDelayedPlugin)
      return {
        problem: `${name} runs rabbitmq_delayed_message_exchange, and enabling khepri_db deletes its waiting messages`,
        advice: 'Before you enable khepri_db, let the messages reach their queues and disable the plugin on every node',
      };
  }
  return undefined;
}

/**
 * Asks `api` for today's members, and each of them for its facts. A member that this client cannot ask, as behind a load
 * balancer, is described by its statistics. Throws API errors if the members cannot be listed.
 */
export async function readFlagMembers(
  api: ManagementApi,
  known: readonly { readonly name: string; readonly node: { readonly api: ManagementApi } }[],
): Promise<readonly FlagMember[]> {
  const rows = await listNodes(api, ['name', 'running', 'rabbitmq_version', 'applications']);
  const running = known.filter(({ name }) => rows.some((row) => row.name === name && row.running));
  const { found } = await askEach(running, async ({ name, node }) => {
    const overview = await getOverview(node.api, ['node', 'rabbitmq_version', 'exchange_types']);
    return (overview.node ?? name) === name ? [fromOverview(name, overview)] : [];
  });
  return rows.map((row) => found.find(({ name }) => name === row.name) ?? fromRow(row));
}

export const fromOverview = (name: string, overview: Overview | undefined): FlagMember => ({
  name,
  version: overview?.rabbitmq_version,
  hasDelayedPlugin: overview?.exchange_types?.some((type) => type.name === delayingType),
});

export function fromRow({ name = '', running, rabbitmq_version: own, applications }: ClusterNode): FlagMember {
  if (running === false) return { name, isDown: true };
  const version = own ?? applications?.find((one) => one.name === 'rabbit')?.version;
  return {
    name,
    version: typeof version === 'string' && version !== '' ? version : undefined,
    hasDelayedPlugin: applications?.some((one) => one.name === 'rabbitmq_delayed_message_exchange'),
  };
}

/** Like `readFlagMembers` without HTTP, and with the flags that are off. Throws CheckFailed and the errors of `Node.tool`. */
export async function askToolAboutFlags(
  node: ToolNode,
): Promise<{ readonly members: readonly FlagMember[]; readonly off: readonly FeatureFlag[] }> {
  const question = script('checks/features/scripts/flag-members.erl').replace(/\n\s*/g, ' ').trim();
  const { code, stdout, stderr } = await node.tool('rabbitmqctl', ['eval', question], {
    quiet: true,
    deadline: 120_000,
  });
  if (code !== 0 || !/^members_asked$/m.test(stdout)) {
    throw new CheckFailed(`${node.name} does not report the versions of its cluster's members`, {
      node: node.name,
      hint: stderr.trim(),
    });
  }
  return {
    members: [...stdout.matchAll(/^member (\S+) (\S+) ?(\S*)$/gm)].map(([, name = '', version, delayed]) =>
      version === 'down' ? { name, isDown: true } : { name, version, hasDelayedPlugin: delayed === 'true' },
    ),
    off: [...stdout.matchAll(/^off (\S+) (\S+)$/gm)].map(([, name = '', stability = '']) => ({
      name,
      stability,
      state: 'disabled',
    })),
  };
}

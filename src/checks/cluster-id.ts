// With Khepri, a node that has booted empty can become a follower of its old cluster and keep the start of its own log.
// It then looks like a member, but lacks the oldest users, queues and bindings. Only its cluster id shows that.
import { commandToType } from '../advice.js';
import type { ManagementApi } from '../api/management-api.js';
import { getGlobalParameter } from '../api/parameters.js';
import { asUnknown } from '../errors.js';
import { hasFeature } from '../versions/capabilities.js';
import { type Outcome, outcome } from './finding.js';
import { answering, membersOf, type Snapshot } from './snapshot.js';

/** The cluster id in a node's own metadata store. Undefined if the node does not tell it to this user. */
export async function readClusterId(api: ManagementApi): Promise<string | undefined> {
  const id = await getGlobalParameter(api, 'internal_cluster_id').catch(asUnknown);
  return typeof id === 'string' ? id : undefined;
}

/** True if a majority of the members has one id, and `own` is another. */
export const isStrayId = (own: string | undefined, ofMembers: readonly (string | undefined)[]): boolean =>
  own !== undefined &&
  ofMembers.some((id) => id && id !== own && ofMembers.filter((other) => other === id).length > ofMembers.length / 2);

export const strayMessage =
  'has lost its data, and runs as a member with metadata that differs from that of the others';

export const strayAdvice = (name: string): string =>
  `Keep clients away from it, and do not revive it. Join it again: ${commandToType('repair-node', [name])}`;

/** Compares the nodes that list the same members. A node that runs alone has a finding of its own. */
export async function checkClusterIds({ nodes }: Snapshot): Promise<Outcome> {
  const members = membersOf(nodes);
  const joined = answering(nodes).filter(
    ({ name, view, overview }) =>
      members.includes(name) && view.length === members.length && hasFeature(overview.rabbitmq_version ?? '', 'khepri'),
  );
  if (joined.length < 3) return outcome([]);
  const ids = new Map(
    await Promise.all(joined.map(async ({ name, node }) => [name, await readClusterId(node.api)] as const)),
  );
  const ofMembers = members.map((name) => ids.get(name));
  return outcome(
    members
      .filter((name) => isStrayId(ids.get(name), ofMembers))
      .map((node) => ({
        check: 'metadata-store',
        level: 'critical',
        node,
        cause: 'empty',
        message: strayMessage,
        advice: strayAdvice(node),
      })),
  );
}

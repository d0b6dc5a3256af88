// With Khepri, a node that has booted empty can become a follower of its old cluster and keep the start of its own log.
// It then looks like a member, but lacks the oldest users, queues and bindings. Only its cluster id shows that.

import type { ManagementApi } from '../../api/management-api.ts';
import { getGlobalParameter } from '../../api/parameters.ts';
import { asUnknown, CheckFailed, NotPermitted } from '../../errors.ts';
import { commandToType } from '../../text/advice.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import { askEach, type NamedNode } from '../facts/node-queries.ts';
import { answering, membersOf, type Snapshot } from '../facts/snapshot.ts';
import { type HealthFinding, joinNames, type Outcome, outcome } from '../finding.ts';

/** The cluster id in a node's own metadata store. Undefined if the node does not tell it to this user. */
export const readClusterId = (api: ManagementApi): Promise<string | undefined> => askId(api).catch(asUnknown);

async function askId(api: ManagementApi): Promise<string> {
  const id = await getGlobalParameter(api, 'internal_cluster_id');
  if (typeof id !== 'string') throw new CheckFailed('the node reports none');
  return id;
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
export function checkClusterIds({ nodes }: Snapshot): Promise<Outcome> {
  const members = membersOf(nodes);
  const joined = answering(nodes).filter(
    ({ name, view, overview }) =>
      members.includes(name) && view.length === members.length && hasFeature(overview.rabbitmq_version ?? '', 'khepri'),
  );
  return compareClusterIds(joined, members);
}

/** Asks each of `nodes` for its cluster id. A node that does not tell it is not checked. */
export async function compareClusterIds(nodes: readonly NamedNode[], members: readonly string[]): Promise<Outcome> {
  if (nodes.length < 2) return outcome([]);
  const { found, unchecked } = await askEach(nodes, async ({ name, node }) => [[name, await askId(node.api)] as const]);
  const ids = new Map(found);
  const ofMembers = members.map((name) => ids.get(name));
  const strays = members.filter((name) => isStrayId(ids.get(name), ofMembers));
  const isUndecided = strays.length === 0 && new Set(ids.values()).size > 1;
  return outcome(
    isUndecided ? [undecidedFinding([...ids.keys()])] : strays.map(strayFinding),
    unchecked.map(({ node, error }) => ({
      check: 'metadata-store',
      node: node.name,
      reason: `the cluster ids were not compared: ${error instanceof NotPermitted ? 'that needs the tag policymaker' : error.message}`,
    })),
  );
}

const strayFinding = (node: string): HealthFinding => ({
  check: 'metadata-store',
  level: 'critical',
  node,
  cause: 'empty',
  problem: strayMessage,
  advice: strayAdvice(node),
});

/** Without a majority for one id, nothing says which node to repair. */
const undecidedFinding = (names: readonly string[]): HealthFinding => ({
  check: 'metadata-store',
  level: 'critical',
  problem: `the cluster id differs between ${joinNames(names)}, so a member has lost its data and runs with other metadata`,
  advice: `Find the node that lacks users or queues. Compare the nodes, beginning with: ${commandToType('list_users', [], { node: names[0] })}`,
});

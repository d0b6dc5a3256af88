// A node that is cut off still answers, but the cluster keeps neither its view nor its writes.

import type { ManagementApi } from '../../api/management-api.ts';
import type { Cluster, Node } from '../../cluster/cluster.ts';
import { type MemberView, readMemberView } from '../../cluster/member-states.ts';
import { asUnknown } from '../../errors.ts';

/** Moves `cluster.api` to the side of the majority, if the answering node is apart from it. */
export async function followMajority(cluster: Cluster): Promise<void> {
  if (cluster.avoid === undefined) return;
  const read = (api: ManagementApi) => readMemberView(api, { deadline: 30_000 }).catch(asUnknown);
  const own = await read(cluster.api);
  if (own === undefined || isOfMajority(own)) return;
  const found = await findMajority(await cluster.named(own.members), read);
  if (found?.isMajority) cluster.avoid([...found.view.missing, ...(found.view.split ?? [])]);
}

/** True if the node that gave this view is with most members. Without its name, any partition makes that doubtful. */
export const isOfMajority = ({ members, missing, split = [] }: MemberView, name?: string): boolean =>
  missing.length * 2 < members.length && (name === undefined ? split.length === 0 : !split.includes(name));

/** Asks all these nodes, and returns the first that is with the majority, or else any that still lists its peers. */
export async function findMajority(
  nodes: readonly Node[],
  read: (api: ManagementApi) => Promise<MemberView | undefined>,
): Promise<{ readonly name: string; readonly view: MemberView; readonly isMajority: boolean } | undefined> {
  const answers = await Promise.all(nodes.map(async ({ name, api }) => ({ name, view: await read(api) })));
  const sides = answers.flatMap(({ name, view }) =>
    view && view.members.length > 1 ? { name, view, isMajority: isOfMajority(view, name) } : [],
  );
  return sides.find(({ isMajority }) => isMajority) ?? sides[0];
}

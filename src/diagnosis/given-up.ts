import { type NodeFacts, ownMembers, usesKhepri, viewOf } from './facts.ts';
import { compareData } from './sides.ts';

/** Returns the node whose data says that it has given this one up, unless this one has joined it again by hand. */
export const givenUpBy = (node: NodeFacts, all: readonly NodeFacts[]): NodeFacts | undefined =>
  all.find((survivor) => survivor.machine?.givenUp?.includes(node.name) && !hasJoined(node, survivor));

function hasJoined(node: NodeFacts, survivor: NodeFacts): boolean {
  if (viewOf(survivor)?.running.includes(node.name)) return true;
  if (survivor.machine?.repair !== undefined) return false;
  // An equal cookie does not prove a join. Khepri does not update the file of members.
  if (usesKhepri(survivor) && (survivor.view ?? survivor.runtime?.view) === undefined) return false;
  const cookie = node.machine?.cookie;
  return ownMembers(survivor).includes(node.name) && (cookie === undefined || cookie === survivor.machine?.cookie);
}

/** True if the node was given up, and may still have its old data. */
export function isGivenUp(node: NodeFacts, all: readonly NodeFacts[]): boolean {
  const survivor = givenUpBy(node, all);
  return survivor !== undefined && mayHaveOldData(node, survivor);
}

export const mayHaveOldData = (node: NodeFacts, survivor: NodeFacts): boolean =>
  node.machine === undefined || (node.machine.data !== undefined && compareData(node, [survivor]) !== 'different');

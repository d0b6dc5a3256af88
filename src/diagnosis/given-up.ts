import { type NodeFacts, ownMembers, viewOf } from './facts.js';
import { compareData } from './sides.js';

/** Returns the node whose data says that it has given this one up, unless this one has joined it again by hand. */
export const givenUpBy = (node: NodeFacts, all: readonly NodeFacts[]): NodeFacts | undefined =>
  all.find((survivor) => survivor.machine?.givenUp?.includes(node.name) && !hasJoined(node, survivor));

function hasJoined(node: NodeFacts, survivor: NodeFacts): boolean {
  if (viewOf(survivor)?.running.includes(node.name)) return true;
  if (survivor.machine?.repair !== undefined) return false;
  const [members, cookie] = [ownMembers(survivor), node.machine?.cookie];
  if (cookie === undefined) return members.includes(node.name);
  // With Khepri, a stopped survivor does not show its members.
  return cookie === survivor.machine?.cookie && (members.length === 0 || members.includes(node.name));
}

/** True if the node was given up, and may still have its old data. */
export function isGivenUp(node: NodeFacts, all: readonly NodeFacts[]): boolean {
  const survivor = givenUpBy(node, all);
  return survivor !== undefined && mayHaveOldData(node, survivor);
}

export const mayHaveOldData = (node: NodeFacts, survivor: NodeFacts): boolean =>
  node.machine === undefined || (node.machine.data !== undefined && compareData(node, [survivor]) !== 'different');

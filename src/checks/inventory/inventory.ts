// What is declared must run, and what runs must be declared. Queues and Raft groups need the node tool; shovels and
// federation links (links.ts) need only HTTP.

import { probeIdOf } from '../../cluster/probe-names.ts';
import { askEach, type NamedNode } from '../facts/node-queries.ts';
import { answering, askedDirectly, membersOf, type Snapshot } from '../facts/snapshot.ts';
import { type HealthFinding, mergeOutcomes, namesOf, notChecked, type Outcome } from '../finding.ts';
import { askDifferences, listRepairable } from './ask-node.ts';
import { describeDifferences } from './texts.ts';

/** The check `inventory` of `health`. Dead replicas of quorum queues belong to its check `quorum`. */
export async function checkInventory(snapshot: Snapshot): Promise<Outcome> {
  if (snapshot.apiOnly) return notChecked(['inventory'], 'this check needs the node tool, which --api-only forbids');
  const members = membersOf(snapshot.nodes);
  return takeInventory(answering(askedDirectly(snapshot).nodes).filter(({ name }) => members.includes(name)));
}

/** Asks the nodes in parallel. One that cannot answer is not checked. Throws only for an interruption or a bug. */
export async function takeInventory(nodes: readonly NamedNode[]): Promise<Outcome> {
  const { found, unchecked } = await askEach(nodes, async ({ name, node }) =>
    (await askDifferences(node)).map((difference) => ({ ...difference, node: name })),
  );
  return mergeOutcomes([
    // The queues of a probe come and go, but a replica that outlives its queue stays.
    describeDifferences(found.filter(({ kind, name }) => kind === 'left_replica' || probeIdOf(name) === undefined)),
    ...unchecked.map(({ node, error }) => notChecked(['inventory'], error.message, node.name)),
  ]);
}

/** The findings about one node that `repair-node` mends. Throws like `askDifferences`. */
export const checkDeadReplicas = async ({ name, node }: NamedNode): Promise<readonly HealthFinding[]> =>
  describeDifferences((await listRepairable(node)).map((difference) => ({ ...difference, node: name }))).found;

/** For a caller that has taken no inventory: asks the nodes only if a queue lacks a replica. */
export async function withDeadReplicas(
  found: readonly HealthFinding[],
  nodes: readonly NamedNode[],
): Promise<readonly HealthFinding[]> {
  if (!found.some(isSymptom)) return found;
  const { found: dead } = await askEach(nodes, checkDeadReplicas);
  return withoutSymptoms([...dead.filter(({ check }) => check === 'quorum'), ...found]);
}

/**
 * Every node of a queue reports that it lacks a replica: omits these findings if another names the dead replica. And no
 * node has to be started for a queue that is down although its node runs, or that has no node.
 */
export function withoutSymptoms(found: readonly HealthFinding[]): readonly HealthFinding[] {
  const dead = found.filter(({ check, cause }) => check === 'quorum' && cause === 'dead-replicas');
  const located = new Set(dead.flatMap(({ objects = [] }) => namesOf(objects)));
  // A node that lacks its replica of the stream coordinator answers the check `quorum` with an error.
  const isExplained = ({ node, objects }: HealthFinding) =>
    objects ? namesOf(objects).every((name) => located.has(name)) : dead.some((one) => one.node === node);
  const known = new Set(found.flatMap(({ check, objects = [] }) => (check === 'inventory' ? namesOf(objects) : [])));
  const advice = 'The findings of the check "inventory" name the cause and the next step.';
  return found
    .filter((one) => !(isSymptom(one) && isExplained(one)))
    .map((one) =>
      one.check === 'leaders' && one.objects && namesOf(one.objects).every((name) => known.has(name))
        ? { ...one, advice }
        : one,
    );
}

const isSymptom = ({ check, lasting, cause }: HealthFinding): boolean =>
  check === 'quorum' && lasting !== 'structural' && cause === undefined;

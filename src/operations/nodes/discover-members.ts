import { readStoppedMachine, type StoppedMachine } from '../../checks/survey/stopped-machine.js';
import type { Cluster, Node } from '../../cluster/cluster.js';
import { memberNames } from '../../cluster/discovery.js';
import { isFullName } from '../../config/node-name.js';
import { CliError } from '../../errors.js';
import { mayBeUnreachable } from './unreachable.js';

/**
 * Returns the members of a cluster that may be stopped. Sources, in order: the HTTP API; the data of the node that
 * stopped last, found over SSH starting from the configured nodes; the configured nodes. Throws NotPermitted if a node
 * refuses the login.
 */
export async function discoverMembers(cluster: Cluster): Promise<readonly string[]> {
  try {
    return await memberNames(cluster.api);
  } catch (error) {
    if (!mayBeUnreachable(error)) throw error;
  }
  // If only an address is configured, the node tools on that machine supply the node name.
  await cluster.target();
  const known = cluster.nodes.filter(({ name }) => isFullName(name));
  const first = await Promise.all(known.map(tryReadMachine));
  const names = known.map(({ name }) => name);
  const discovered = [...new Set(first.flatMap(namesOf))].filter((name) => !names.includes(name));
  const others = await Promise.all((await cluster.named(discovered)).map(tryReadMachine));
  return membersOf([...first, ...others], names);
}

/** Prefers the list of the node that stopped last: a node still lists members that were removed while it was down. */
function membersOf(
  machines: readonly (StoppedMachine | undefined)[],
  configured: readonly string[],
): readonly string[] {
  const withMembers = machines.flatMap((machine) =>
    machine === undefined || machine.members.length === 0 ? [] : [machine],
  );
  const [last] = withMembers.toSorted((one, other) => one.ranWith.length - other.ranWith.length);
  const names = last?.members ?? [...configured, ...machines.flatMap(namesOf)];
  return [...new Set(names)].toSorted();
}

const namesOf = (machine: StoppedMachine | undefined): readonly string[] => [
  ...(machine?.members ?? []),
  ...(machine?.record?.order ?? []),
];

/** Returns undefined for an unreachable machine, which the preflight reports. */
async function tryReadMachine(node: Node): Promise<StoppedMachine | undefined> {
  try {
    return await readStoppedMachine({ name: node.name, node });
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return undefined;
  }
}

import type { Cluster, Node } from '../../cluster/cluster.js';
import { memberNames } from '../../cluster/members.js';
import { isFullName } from '../../config/node-name.js';
import { CliError } from '../../errors.js';
import { isSilence } from './is-silence.js';
import { type StoppedMachine, stoppedMachine } from './stopped-machine.js';

/**
 * Returns the members of a cluster that may be stopped. Sources, in order: the HTTP API; the data of the node that
 * stopped last, found over SSH starting from the configured nodes; the configured nodes. Throws NotPermitted if a node
 * refuses the login.
 */
export async function membersThoughStopped(cluster: Cluster): Promise<readonly string[]> {
  try {
    return await memberNames(cluster.api);
  } catch (error) {
    if (!isSilence(error)) throw error;
  }
  // If only an address is configured, the node tools on that machine supply the node name.
  await cluster.target();
  const known = cluster.nodes.filter(({ name }) => isFullName(name));
  const first = await Promise.all(known.map(remembered));
  const names = known.map(({ name }) => name);
  const further = [...new Set(first.flatMap(namesOf))].filter((name) => !names.includes(name));
  const others = await Promise.all((await cluster.named(further)).map(remembered));
  return membersOf([...first, ...others], names);
}

/** Prefers the list of the node that stopped last: a node still lists members that were removed while it was down. */
function membersOf(machines: readonly (StoppedMachine | undefined)[], named: readonly string[]): readonly string[] {
  const told = machines.flatMap((machine) => (machine === undefined || machine.members.length === 0 ? [] : [machine]));
  const [last] = told.toSorted((one, other) => one.ranWith.length - other.ranWith.length);
  const names = last?.members ?? [...named, ...machines.flatMap(namesOf)];
  return [...new Set(names)].toSorted();
}

const namesOf = (machine: StoppedMachine | undefined): readonly string[] => [
  ...(machine?.members ?? []),
  ...(machine?.record?.order ?? []),
];

/** Returns undefined for an unreachable machine, which the preflight reports. */
async function remembered(node: Node): Promise<StoppedMachine | undefined> {
  try {
    return await stoppedMachine({ name: node.name, node });
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return undefined;
  }
}

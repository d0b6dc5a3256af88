import { readStoppedMachine, type StoppedMachine } from '../../checks/survey/stopped-machine.ts';
import type { Cluster, Node } from '../../cluster/cluster.ts';
import { memberNames } from '../../cluster/discovery.ts';
import type { RunNodes } from '../../cluster/stored-runs/member.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { headOf, hostOf, isFullName, matchingNode } from '../../config/addresses.ts';
import { asUnknown, CheckFailed, UsageError } from '../../errors.ts';
import { openMembers, openOutsiders } from './open-members.ts';
import { mayBeUnreachable } from './unreachable.ts';

/** Opens the members of a running cluster. */
export const openAllMembers = async (cluster: Cluster, options: RunOptions): Promise<RunNodes> => ({
  members: await openMembers(cluster, options),
  outsiders: [],
});

/** Opens the members of a cluster that may be stopped. Each broker is probed on its machine. */
export async function openMachines(
  cluster: Cluster,
  options: RunOptions,
  planned?: readonly string[],
): Promise<RunNodes> {
  const { names, areKnown } = await discoverMembers(cluster, planned);
  return { members: await openOutsiders(cluster, names, options), outsiders: [], membersUnknown: !areKnown };
}

/** Opens the named nodes as outsiders, and the other members, of which there may be none. */
export async function openNamedApart(cluster: Cluster, options: RunOptions): Promise<RunNodes> {
  const members = await openMembers(cluster, options);
  const known = [...new Set([...members, ...cluster.nodes].map(({ name }) => name))];
  const names = (options.nodes ?? []).map((word) => fullName(word, known));
  const others = members.filter(({ name }) => !names.includes(name));
  return { members: others, outsiders: await openOutsiders(cluster, names, options) };
}

/** Like `openNamedApart` for nodes that join or leave. Throws CheckFailed if no other member exists. */
export async function openChangingMembers(cluster: Cluster, options: RunOptions): Promise<RunNodes> {
  const nodes = await openNamedApart(cluster, options);
  if (nodes.members.length === 0) throw noOtherMemberError(nodes.outsiders.map(({ name }) => name));
  return nodes;
}

/**
 * Expands a short node name. `mq4` is a host, and gets the name prefix of the other nodes. If the known nodes share one
 * machine, `test_rabbit_4` is another node on it.
 */
export function fullName(word: string, known: readonly string[]): string {
  const found = matchingNode(word, known, true);
  if (found !== undefined) return found;
  if (word.includes('@')) return word;
  const [first] = known;
  if (first !== undefined && /^[A-Za-z0-9._-]+$/.test(word)) {
    return isNamePrefix(word, known) ? `${word}@${hostOf(first)}` : `${headOf(first)}@${word}`;
  }
  throw new UsageError(`${word} is not a valid node name`, { hint: 'A node name looks like rabbit@mq4.' });
}

/**
 * True if `word` is the part before the @. With only one known node, a name like test_rabbit_1 shows that it is one of
 * several.
 */
function isNamePrefix(word: string, known: readonly string[]): boolean {
  if (new Set(known.map(hostOf)).size > 1 || word.includes('.')) return false;
  const withoutNumber = (name: string) => name.replace(/\d+$/, '');
  return known.length > 1 || known.some((name) => withoutNumber(headOf(name)) === withoutNumber(word));
}

function noOtherMemberError(names: readonly string[]): CheckFailed {
  const [name = ''] = names;
  return new CheckFailed(`this cluster has no members other than ${names.join(' and ')}`, {
    node: name,
    hint: 'Connect to a member that stays in the cluster: use -n, or list it first in the config file. A single-node cluster has no such member.',
  });
}

interface DiscoveredMembers {
  readonly names: readonly string[];
  /** False if the names come only from the configuration. With Khepri, no file of a stopped node lists the members. */
  readonly areKnown: boolean;
}

/**
 * Returns the members of a cluster that may be stopped. Sources, in order: the HTTP API; the data of the node that
 * stopped last, found over SSH starting from the configured nodes; the configured nodes. With Khepri, a node that has
 * begun to boot names no members, so those that a run has `planned` for stand in if no stop record is left. Throws
 * NotPermitted if a node refuses the login.
 */
export async function discoverMembers(cluster: Cluster, planned: readonly string[] = []): Promise<DiscoveredMembers> {
  try {
    return { names: await memberNames(cluster.api), areKnown: true };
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
  const machines = [...first, ...others].filter((machine) => planned.length === 0 || machine?.khepri !== true);
  const recorded = [...first, ...others].flatMap((machine) => machine?.record?.order ?? []);
  const standIns = recorded.length > 0 ? recorded : planned;
  return { names: membersOf(machines, [...names, ...standIns]), areKnown: first.flatMap(namesOf).length > 0 };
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
const tryReadMachine = (node: Node): Promise<StoppedMachine | undefined> =>
  readStoppedMachine({ name: node.name, node }).catch(asUnknown);

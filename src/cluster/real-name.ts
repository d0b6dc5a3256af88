import { getOverview, identityColumns } from '../api/overview.ts';
import { headOf, hostOf } from '../config/addresses.ts';
import { asUnknown } from '../errors.ts';
import type { Cluster, Node } from './cluster.ts';
import { isAddressOf } from './load-balancer.ts';

/**
 * Returns the name of the node that `given` means, if its host part is only an address or an alias of that node's
 * machine. Erlang accepts only the exact name. Names resolve on the machines of `from`: an alias may exist on only one.
 */
export async function findRealName(
  cluster: Cluster,
  given: string,
  from: readonly Node[],
): Promise<string | undefined> {
  const listed = cluster.listedNames ?? [];
  if (!given.includes('@') || listed.includes(given)) return undefined;
  const isTwin = (name: string) => name !== given && headOf(name) === headOf(given);
  const known = listed.filter(isTwin);
  for (const resolver of known.length === 0 ? [] : from) {
    const [own, ...theirs] = await addressesOn(resolver, [given, ...known].map(hostOf));
    const matches = known.filter((_, index) => own && theirs[index] === own);
    if (matches.length === 1) return matches[0];
  }
  const [node] = await cluster.named([given]);
  // One URL for all nodes says nothing about this machine.
  if (node === undefined || !isAddressOf(node.address, given)) return undefined;
  const answering = (await getOverview(node.address, identityColumns).catch(asUnknown))?.node;
  return answering !== undefined && isTwin(answering) ? answering : undefined;
}

/** An address is empty if the name does not resolve. */
async function addressesOn({ host }: Node, names: readonly string[]): Promise<readonly string[]> {
  const resolve = `for name; do echo "$(getent ahosts -- "$name" | sed -n '1s/ .*//p')"; done`;
  const output = await host.run(['sh', '-c', resolve, 'rabbitctl', ...names], { deadline: 20_000 }).catch(asUnknown);
  return output?.stdout.split('\n') ?? [];
}

import { BlockList, isIP } from 'node:net';
import type { RunFinding } from '../../checks/preflight/verdict.js';
import { hostOf } from '../../config/node-name.js';
import type { InstallTarget } from './machine.js';

/** A line for /etc/hosts on the machine of `node`. */
export interface HostEntry {
  readonly node: string;
  readonly host: string;
  readonly address: string;
}

/** Returns the entries with which `joining` and all machines can resolve each other. Names that resolve get none. */
export function planHostNames(joining: InstallTarget, machines: readonly InstallTarget[]) {
  const entries: HostEntry[] = [];
  const findings: RunFinding[] = [];
  for (const machine of machines) {
    for (const other of machine === joining ? machines : [joining]) {
      const [{ node }, host] = [machine, hostOf(other.node)];
      const known = machine.resolved.get(host);
      const address = known ?? chooseAddress(other, machines);
      if (address === undefined) {
        const message = `the address of ${host} is not clear (it has ${other.addresses.join(', ') || 'none'}): add ${host} to DNS, or to /etc/hosts on one of the machines`;
        findings.push({ node, level: 'blocker', message });
      } else if (known === undefined) entries.push({ node, host, address });
      else if (other !== machine && !other.addresses.map(withoutPrefix).includes(known)) {
        const message = `its machine resolves ${host} to ${known}, which is not an address of ${host}: check DNS and /etc/hosts there`;
        // A foreign address can be correct behind NAT.
        findings.push({ node, level: isLoopback(known) ? 'blocker' : 'warning', message });
      }
    }
  }
  return { entries, findings };
}

/** Prefers an address that a machine already knows, then the network that the nodes use, then a network that all share. */
function chooseAddress(machine: InstallTarget, machines: readonly InstallTarget[]): string | undefined {
  const resolved = machines.flatMap((each) => [...each.resolved]).filter(([, address]) => !isLoopback(address));
  const known = resolved.find(([host]) => host === hostOf(machine.node));
  if (known !== undefined) return known[1];
  const others = machines.filter((other) => other !== machine);
  // Container bridges have the same address on every machine. Erlang uses IPv4 by default.
  const own = machine.addresses.filter(
    (address) => !address.includes(':') && !others.some(({ addresses }) => addresses.includes(address)),
  );
  const choices = [
    own.filter((network) => resolved.some(([, address]) => isInNetwork(address, network))),
    own.filter((network) => others.every(({ addresses }) => addresses.some((other) => isInNetwork(other, network)))),
    own,
  ];
  return choices.find(({ length }) => length === 1)?.map(withoutPrefix)[0];
}

/** Returns the address of `to` that corresponds to an address of `from`, if exactly one does. */
export function matchingAddress(address: string, from: InstallTarget, to: InstallTarget): string | undefined {
  const ofFamily = ({ addresses }: InstallTarget) => addresses.filter((other) => familyOf(other) === familyOf(address));
  const near = ofFamily(to).filter((network) => isInNetwork(address, network));
  const found = near.length === 0 && ofFamily(from).length === 1 ? ofFamily(to) : near;
  return found.length === 1 ? found.map(withoutPrefix)[0] : undefined;
}

function isInNetwork(address: string, network: string): boolean {
  const [base = '', prefix] = network.split('/');
  if (prefix === undefined || isIP(base) === 0) return false;
  const list = new BlockList();
  list.addSubnet(base, Number(prefix), familyOf(base));
  return list.check(withoutPrefix(address), familyOf(address));
}

export const withoutPrefix = (address: string): string => address.replace(/\/.*/, '');
const familyOf = (address: string) => (address.includes(':') ? 'ipv6' : 'ipv4');
const isLoopback = (address: string): boolean => address.startsWith('127.') || address === '::1';

/** $1 is the address, $2 the host. */
export const addHostScript = `
line="$1 $2 # added by rabbitctl"
grep -qxF -- "$line" /etc/hosts && exit
[ -z "$(tail -c 1 /etc/hosts)" ] || echo >>/etc/hosts
echo "$line" >>/etc/hosts
`;

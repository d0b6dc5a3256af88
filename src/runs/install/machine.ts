import { BlockList, isIP } from 'node:net';
import type { RunFinding } from '../../checks/preflight/verdict.ts';
import type { QueryableMember } from '../../cluster/stored-runs/member.ts';
import { hostOf, isLoopback } from '../../config/addresses.ts';
import { CheckFailed } from '../../errors.ts';
import { brokerUnit } from '../../machines/broker/broker-service.ts';
import { firstInstallScript } from '../../machines/packages/apt.ts';
import type { ExecOptions } from '../../ssh/host.ts';
import { runAsRoot } from '../../ssh/sudo.ts';

/** The progress of an installation. `started` is recorded before the first start, which creates the data. */
export const stages = ['claimed', 'installed', 'configured', 'started'] as const;
export type Stage = (typeof stages)[number];

/** The facts about a machine that an installation needs. RabbitMQ may be absent. */
export interface InstallTarget {
  readonly node: string;
  readonly hostname: string;
  /** It has apt and systemd. */
  readonly isSupported: boolean;
  /** Why the machine is not bare, such as `a broker runs on it`. */
  readonly data: string | undefined;
  /** The run that is installing this machine. */
  readonly claim: { readonly run: string; readonly node: string; readonly stage: Stage } | undefined;
  /** With their prefix length: `10.0.0.4/24`. */
  readonly addresses: readonly string[];
  /** The address that the machine finds for each host name. Unknown names are missing. */
  readonly resolved: ReadonlyMap<string, string>;
}

/** Inspects a machine, and resolves the hosts of `nodes` there. Changes nothing. Throws like `runScript`. */
export async function readMachine(
  member: QueryableMember,
  nodes: readonly QueryableMember[] = [],
): Promise<InstallTarget> {
  const hosts = nodes.map(({ name }) => hostOf(name));
  const output = await runScript(member, 'cannot be inspected', inspectScript, hosts);
  const lines = output.split('\n').map((line) => line.split(' '));
  const rows = (key: string) => lines.filter(([first]) => first === key).map((words) => words.slice(1));
  const [run = '', node = '', recorded] = rows('claim')[0] ?? [];
  const stage = stages.find((known) => known === recorded);
  return {
    node: member.name,
    hostname: rows('hostname')[0]?.[0] ?? '',
    isSupported: rows('supported').length > 0,
    data: rows('data')[0]?.join(' ') || undefined,
    claim: stage && { run, node, stage },
    addresses: rows('address').flat(),
    resolved: new Map(rows('resolved').map(([host = '', address = '']) => [host, address])),
  };
}

/** Runs a script as root and returns its stdout. Throws CheckFailed with `problem`, and the errors of `runAsRoot`. */
export async function runScript(
  { name, node }: QueryableMember,
  problem: string,
  script: string,
  args: readonly string[],
  options: ExecOptions = {},
): Promise<string> {
  const { code, stdout, stderr } = await runAsRoot(node.host, scriptArgv(script, args), {
    deadline: 120_000,
    ...options,
  });
  if (code === 0) return stdout;
  throw new CheckFailed(`the machine of ${name} ${problem}`, { node: name, hint: stderr.trim() });
}

export const scriptArgv = (script: string, args: readonly string[]) => ['sh', '-c', script, 'rabbitctl', ...args];

export const claimFile = '/var/lib/rabbitctl/install';
export const dropInDirectory = `/etc/systemd/system/${brokerUnit}.d`;
/** Keeps the broker from starting before it has its name and cookie, even after a reboot. */
export const startBlock = `${dropInDirectory}/rabbitctl-first-start.conf`;

const findData = `
find_data() {
  if grep -qsaEz '^rabbit(_prelaunch)?$' /dev/null $(grep -ls '^beam' /proc/[0-9]*/comm | sed 's/comm$/cmdline/'); then
    echo 'a broker runs on it'
  elif [ -d /var/lib/rabbitmq/mnesia ] && { ! names=$(ls -A /var/lib/rabbitmq/mnesia/) || [ -n "\${names#lost+found}" ]; }; then
    echo '/var/lib/rabbitmq/mnesia is not empty'
  fi
}
`;

const inspectScript = `${findData}
echo "hostname $(uname -n)"
command -v apt-get >/dev/null && [ -d /run/systemd/system ] && echo supported
echo "data $(find_data)"
[ ! -e ${claimFile} ] || echo "claim $(cat ${claimFile})"
ip -o address show scope global | awk '{ print "address", $4 }'
for host; do
  { getent ahostsv4 -- "$host" || getent ahosts -- "$host"; } | awk -v host="$host" 'NR == 1 { print "resolved", host, $1 }'
done
exit 0
`;

/** In the scripts below, $1 is the run and $2 the node. Each change first checks the claim and the data again. */
const claimFunctions = `${findData}
owner="$1 $2"; shift 2
refuse() { echo "$*" >&2; exit 1; }
is_claimed() { [ "$(cut -d' ' -f1,2 ${claimFile} 2>/dev/null)" = "$owner" ]; }
require_claim() { is_claimed || refuse "${claimFile} does not name this run and node. Abort this run."; }
require_no_data() { data=$(find_data); [ -z "$data" ] || refuse "The machine already has RabbitMQ data: $data. Abort this run."; }
record() { echo "$owner $1" >${claimFile}.new && sync ${claimFile}.new && mv ${claimFile}.new ${claimFile}; }
`;

export const claimScript = `${claimFunctions}
require_no_data
mkdir -p "$(dirname ${claimFile})" || exit
[ -e ${claimFile} ] || (set -C; echo "$owner claimed" >${claimFile})
require_claim
`;

/** Takes the arguments of `firstInstallScript` after the run and the node. */
export const installScript = `${claimFunctions}
require_claim; require_no_data
mkdir -p ${dropInDirectory} && printf '[Unit]\\nConditionPathExists=!/\\n' >${startBlock} && systemctl daemon-reload || exit
(${firstInstallScript}) && record installed
`;

export const configuredScript = `${claimFunctions}
require_claim; record configured
`;

/** Stops a broker that fails, because systemd would restart it endlessly. */
export const firstStartScript = `${claimFunctions}
require_claim
grep -q ' started$' ${claimFile} || require_no_data
record started && rm -f ${startBlock} && systemctl daemon-reload || exit
systemctl --quiet is-enabled ${brokerUnit} || systemctl --quiet enable ${brokerUnit} || exit
systemctl reset-failed ${brokerUnit} 2>/dev/null
systemctl start ${brokerUnit} || { systemctl stop ${brokerUnit}; exit 1; }
`;

/** Keeps an unfinished node from starting at the next boot. Does nothing if the installation has not begun. */
export const disableScript = `${claimFunctions}
require_claim
if grep -q ' claimed$' ${claimFile} && [ ! -e ${startBlock} ]; then exit 0; fi
if [ "$(systemctl show -p LoadState --value ${brokerUnit})" = loaded ]; then systemctl --quiet disable ${brokerUnit} || exit; fi
rm -f ${startBlock} && systemctl daemon-reload
`;

export const releaseScript = `${claimFunctions}
! is_claimed || rm ${claimFile}
`;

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
        const problem = `rabbitctl cannot tell which address to use for ${host} (it has ${other.addresses.join(', ') || 'none'})`;
        const advice = `add ${host} to DNS, or to /etc/hosts on one of the machines`;
        findings.push({ node, level: 'blocker', problem, separator: ': ', advice });
      } else if (known === undefined) entries.push({ node, host, address });
      else if (other !== machine && !other.addresses.map(withoutPrefix).includes(known)) {
        const problem = `its machine resolves ${host} to ${known}, which is not an address of ${host}`;
        const advice = 'check DNS and /etc/hosts there';
        // A foreign address can be correct behind NAT.
        findings.push({ node, level: isLoopback(known) ? 'blocker' : 'warning', problem, separator: ': ', advice });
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
/** $1 is the address, $2 the host. */
export const addHostScript = `
line="$1 $2 # added by rabbitctl"
grep -qxF -- "$line" /etc/hosts && exit
[ -z "$(tail -c 1 /etc/hosts)" ] || echo >>/etc/hosts
echo "$line" >>/etc/hosts
`;

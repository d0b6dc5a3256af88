import type { QueryableMember } from '../../cluster/runs/member.js';
import { hostOf } from '../../config/node-name.js';
import { CheckFailed } from '../../errors.js';
import { brokerUnit } from '../../ssh/broker-service.js';
import type { ExecOptions } from '../../ssh/host.js';
import { firstInstallScript } from '../../ssh/packages/apt.js';
import { runAsRoot } from '../../ssh/sudo.js';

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
  elif [ -n "$(ls -A /var/lib/rabbitmq/mnesia/ 2>/dev/null | grep -vxF lost+found)" ]; then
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
require_no_data() { data=$(find_data); [ -z "$data" ] || refuse "It is not bare: $data. Abort this run."; }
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

import { stripVTControlCharacters } from 'node:util';
import type { Node } from '../cluster/cluster.js';
import { CliError, Interrupted } from '../errors.js';
import { findBroker } from '../ssh/broker-scripts.js';
import type { BrokerProbe } from '../ssh/broker-service.js';
import { nodeBroker } from '../ssh/broker-service.js';
import { runAsRoot } from '../ssh/sudo.js';
import { type ClockOffset, clockOffset } from './clock.js';
import { attempt, type Diagnosis, ok, skipped } from './diagnosis.js';

/** The facts about a node that could be collected from its machine. */
export interface InspectedMachine {
  /** Results of the access checks: SSH login, then root. */
  readonly items: readonly Diagnosis[];
  readonly probe?: BrokerProbe;
  readonly facts?: InspectedFacts;
  readonly clock?: ClockOffset;
  readonly log?: string;
  /** The checks whose probe failed, with the reason. */
  readonly unanswered?: readonly Diagnosis[];
}

/** Missing facts are undefined. */
export interface InspectedFacts {
  /** Owner and mode, such as `rabbitmq 400`. */
  readonly cookieOwner: string | undefined;
  /** SHA-256, used only for comparison. */
  readonly cookieHash: string | undefined;
  /** Version of the fully or partly installed package. */
  readonly version: string | undefined;
  /** The dpkg status after an interrupted installation, such as `half-configured`. */
  readonly halfInstalled?: string | undefined;
  /** Names and ports registered with epmd: `rabbit` → 25672. */
  readonly epmd: ReadonlyMap<string, number>;
  readonly diskFree: number | undefined;
  readonly diskPercent: number | undefined;
}

/** Inspects a node's machine over SSH without changing anything. */
export async function inspectMachine({ host, name }: Node, apiOnly: boolean): Promise<InspectedMachine> {
  if (apiOnly) return { items: [skipped('SSH', '--api-only: nothing is run on the machines')] };
  const login = await attempt(
    'SSH',
    () => host.run(['true'], { deadline: 30_000 }),
    () => ok('SSH', `login to ${host.name}`),
  );
  if (login.value === undefined) return { items: [login.item] };
  const root = await attempt(
    'root',
    () => runAsRoot(host, ['true'], { deadline: 30_000 }),
    () => ok('root', 'without a password'),
  );
  if (root.value === undefined) return { items: [login.item, root.item] };
  const unanswered: Diagnosis[] = [];
  // The other probes may still succeed.
  const unlessFailed = <T>(checks: readonly string[], work: Promise<T>) =>
    work.catch((error: unknown) => {
      if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
      unanswered.push(...checks.map((check) => skipped(check, `not checked: ${error.message}`)));
      return undefined;
    });
  const [probe, facts, clock, log] = await Promise.all([
    unlessFailed(['service'], nodeBroker(host, name).probe()),
    unlessFailed(
      ['package', 'cookie', 'disk', 'epmd'],
      runAsRoot(host, ['sh', '-c', factsScript], { deadline: 30_000 }).then(({ stdout }) => parseFacts(stdout)),
    ),
    unlessFailed(['clock'], clockOffset(host)),
    unlessFailed(['log'], readLogTail({ host, name })),
  ]);
  return {
    items: [login.item, root.item],
    unanswered,
    ...(probe && { probe }),
    ...(facts && { facts }),
    ...(clock && { clock }),
    ...(log !== undefined && { log }),
  };
}

const factsScript = `
home=$(getent passwd rabbitmq | cut -d: -f6)
cookie=\${home:-/var/lib/rabbitmq}/.erlang.cookie
if [ -f "$cookie" ]; then
  echo "CookieOwner=$(stat -c '%U %a' "$cookie")"
  echo "CookieHash=$(sha256sum < "$cookie" | cut -d' ' -f1)"
fi
dpkg-query -W -f 'Package=\${db:Status-Status}\nVersion=\${Version}\n' rabbitmq-server 2>/dev/null ||
  rpm -q --qf 'Version=%{VERSION}\n' rabbitmq-server 2>/dev/null
epmd -names 2>/dev/null | sed -n 's/^name \\(.*\\) at port \\([0-9]*\\)$/Epmd=\\1 \\2/p'
data=\${home:-/var/lib/rabbitmq}/mnesia
[ -d "$data" ] || data=\${home:-/var/lib/rabbitmq}
df -Pk "$data" 2>/dev/null | awk 'NR==2 { print "DiskFree=" $4; sub("%", "", $5); print "DiskPercent=" $5 }'
exit 0
`;

function parseFacts(text: string): InspectedFacts {
  const lines = text.split('\n').map((line) => line.split(/=(.*)/s).slice(0, 2));
  const facts: Readonly<Record<string, string | undefined>> = Object.fromEntries(lines);
  const names = lines.filter(([key]) => key === 'Epmd').map(([, value = '']) => value.split(' '));
  const number = (value: string | undefined) => (value === undefined || value === '' ? undefined : Number(value));
  const free = number(facts.DiskFree);
  return {
    ...{ cookieOwner: facts.CookieOwner || undefined, cookieHash: facts.CookieHash || undefined },
    ...parsePackage(facts),
    epmd: new Map(names.map(([name = '', port]) => [name, Number(port)])),
    ...{ diskFree: free === undefined ? undefined : free * 1024, diskPercent: number(facts.DiskPercent) },
  };
}

/** dpkg still lists the version of a removed package. A package that awaits triggers counts as installed. */
function parsePackage({
  Package: state = 'installed',
  Version: version = '',
}: Readonly<Record<string, string | undefined>>): Pick<InspectedFacts, 'version' | 'halfInstalled'> {
  if (version === '' || ['config-files', 'not-installed'].includes(state))
    return { version: undefined, halfInstalled: undefined };
  return { version, halfInstalled: /^(half-|unpacked)/.test(state) ? state : undefined };
}

/** Returns the tail of a broker's output: the systemd journal, its newest log files, its stdout. Throws the errors of `runAsRoot`. */
export async function readLogTail({ host, name }: Pick<Node, 'host' | 'name'>): Promise<string> {
  const { stdout } = await runAsRoot(host, ['sh', '-c', logScript, 'rabbitctl', name], { deadline: 30_000 });
  return stripVTControlCharacters(stdout);
}

// $1 is the node name: other brokers on the machine have their own logs and services.
// Errors in the configuration go only to stdout, which Debian's unit appends to a file. Its text counts from the last
// successful boot on, without the banner.
const logScript = `
node=$1
${findBroker}
find_broker
logs=$(ls -t "/var/log/rabbitmq/$node.log" "/var/log/rabbitmq/$node"_upgrade.log 2>/dev/null | head -2)
[ -z "$service" ] || journalctl -u "$service" -o cat -n 60 --no-pager 2>/dev/null
output=$([ -z "$service" ] || systemctl cat "$service" 2>/dev/null | sed -n 's/^StandardOutput=//p' | tail -1 | cut -s -d: -f2-)
for log in \${logs:-$(ls -t /var/log/rabbitmq/*.log 2>/dev/null | grep -v @ | head -2)}; do
  [ "$log" = "$output" ] || tail -n 60 "$log"
done
[ ! -f "$output" ] || tail -n 120 "$output" | awk '
  /^[^ ]|Starting broker/ { text = text substr($0, 1, 1000) "\\n" } /completed with [0-9]+ plugins/ { text = "" } END { printf "%s", text }'
`;

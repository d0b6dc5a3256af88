import { hostOf } from '../../config/node-name.js';
import { CheckFailed } from '../../errors.js';
import { runAsRoot } from '../../ssh/as-root.js';
import type { Member } from '../member.js';

/** The facts about a machine that determine whether its node can cluster with others. */
export interface MachineView {
  readonly member: Member;
  /** SHA-256 of its Erlang cookie; undefined when it has none. */
  readonly cookie: string | undefined;
  readonly plugins: readonly string[];
  /** The node's distribution port according to epmd; defaults to 25672. */
  readonly port: number;
  /** Peer hosts that the machine cannot resolve, and peer ports that it cannot reach. */
  readonly unknown: readonly string[];
  readonly closed: readonly string[];
}

/** Inspects a machine as root: its cookie (hash only) and its connectivity to these hosts. Throws the errors of `runAsRoot`. */
export async function inspectMachine(
  member: Member,
  targets: readonly { readonly name: string; readonly port: number }[],
): Promise<MachineView> {
  const targetArgs = targets.flatMap(({ name, port }) => [hostOf(name), String(port)]);
  const shortName = member.name.split('@')[0] ?? 'rabbit';
  const argv = ['sh', '-c', machineScript, 'rabbitctl', shortName, ...targetArgs];
  const { stdout, stderr, code } = await runAsRoot(member.node.host, argv, { deadline: 60_000 });
  if (code !== 0) {
    throw new CheckFailed(`the machine of ${member.name} could not be checked`, {
      node: member.name,
      hint: stderr.trim(),
    });
  }
  const facts = stdout.split('\n').map((line) => line.split(' '));
  const valuesOf = (key: string) => facts.filter(([first]) => first === key).map(([, ...rest]) => rest.join(' '));
  return {
    member,
    cookie: valuesOf('cookie')[0] || undefined,
    plugins: valuesOf('plugins')[0]?.match(/\w+/g) ?? [],
    port: Number(valuesOf('port')[0]) || 25672,
    unknown: valuesOf('unknown'),
    closed: valuesOf('closed'),
  };
}

// $1 is the node name before the @; pairs of host and port follow. Tests ports with bash, because other tools may be
// missing.
const machineScript = `
name=$1; shift
for file in ~rabbitmq/.erlang.cookie /var/lib/rabbitmq/.erlang.cookie; do
  [ -r "$file" ] && { echo "cookie $(sha256sum < "$file" | cut -d' ' -f1)"; break; }
done
echo "plugins $(tr -d '\\n' < /etc/rabbitmq/enabled_plugins 2>/dev/null)"
echo "port $(epmd -names 2>/dev/null | sed -n "s/^name $name at port //p")"
while [ $# -gt 1 ]; do
  if getent ahosts "$1" >/dev/null; then
    for port in 4369 "$2"; do
      command -v bash >/dev/null && { timeout 5 bash -c 'exec 3<>"/dev/tcp/$1/$2"' bash "$1" "$port" 2>/dev/null || echo "closed $1:$port"; }
    done
  else
    echo "unknown $1"
  fi
  shift 2
done
exit 0
`;

import type { ClusterNode } from '../api/nodes.js';
import { CheckFailed } from '../errors.js';
import { runAsRoot } from '../ssh/as-root.js';
import type { Member } from './member.js';
import type { MemberSurvey } from './survey.js';

type MachineFacts = Required<Pick<MemberSurvey, 'files' | 'disk'>>;

/**
 * Reads the broker's settings and disk space in one round trip. Uses the paths that the node reports, or the packages'
 * defaults. Throws the errors of `runAsRoot`.
 */
export async function machineFacts({ node, name }: Member, nodeInfo: ClusterNode = {}): Promise<MachineFacts> {
  const directory = nodeInfo.db_dir ?? '/var/lib/rabbitmq/mnesia';
  const argv = ['sh', '-c', script, 'rabbitctl', directory, ...(nodeInfo.config_files ?? [])];
  const { stdout, stderr, code } = await runAsRoot(node.host, argv, { deadline: 60_000 });
  if (code !== 0) throw new CheckFailed(`the settings of ${name} cannot be read`, { node: name, hint: stderr.trim() });
  const [, conf = '', terms = '', plugins = '', data = '', free = '', freeForPackages = '', place, usual = ''] =
    stdout.split(mark);
  return {
    files: {
      ...{ 'rabbitmq.conf': conf, 'advanced.config': terms },
      enabled_plugins: nodeInfo.enabled_plugins?.join('\n') ?? plugins,
    },
    disk: {
      data: data.trim() === '' ? undefined : bytes(data),
      ...{ free: bytes(free), freeForPackages: bytes(freeForPackages) },
      ...(nodeInfo.disk_free_limit !== undefined && { freeLimit: nodeInfo.disk_free_limit }),
      isHere: nodeInfo.db_dir === undefined || place === undefined ? undefined : place.trim() === 'here',
      canBeKept: usual.trim() === 'usual',
    },
  };
}

/** Converts the kB of df and du to bytes. */
const bytes = (text: string): number => Number(text.trim()) * 1024;

/** A separator that cannot occur in a config file. */
const mark = '\u0001rabbitctl\u0001\n';

// $1 is the data directory. The rest are the config files in load order, if the broker reports them.
const script = `
mark() { printf '\\001rabbitctl\\001\\n'; }
data=$1; shift
[ $# -gt 0 ] || set -- /etc/rabbitmq/rabbitmq.conf /etc/rabbitmq/conf.d/*.conf /etc/rabbitmq/advanced.config
mark; for file; do case $file in *.conf) cat -- "$file" 2>/dev/null && echo;; esac; done
mark; for file; do case $file in *.conf) ;; *) cat -- "$file" 2>/dev/null && echo;; esac; done
mark; cat /etc/rabbitmq/enabled_plugins 2>/dev/null
near=$data; while [ ! -d "$near" ]; do near=$(dirname -- "$near"); done
mark; [ ! -d "$data" ] || timeout 30 du -sk -- "$data" 2>/dev/null | cut -f1
mark; df -Pk -- "$near" 2>/dev/null | awk 'NR==2 { print $4 }'
mark; df -Pk /usr /var/cache/apt/archives /var/cache/dnf 2>/dev/null | awk 'NR>1 { print $4 }' | sort -n | head -1
mark; if [ -d "$data" ]; then echo here; else echo elsewhere; fi
home=$(readlink -f /var/lib/rabbitmq) all=$home/mnesia
mark; case $(readlink -f -- "$data") in "$all" | "$all"/*) [ "$(stat -c %d "$home")" != "$(stat -c %d "$all")" ] || echo usual;; esac
exit 0
`;

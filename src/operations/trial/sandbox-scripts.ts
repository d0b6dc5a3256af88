import { randomBytes } from 'node:crypto';
import { hostOf } from '../../config/addresses.js';
import { quoteWord, quoteWords } from '../../ssh/quote.js';
import type { BrokerSetup } from './broker-setup.js';

/** The trial's own files, as its broker sees them. */
export const trialDirectory = '/rabbitctl-trial';

/**
 * The temporary directory is a tmpfs that covers /dev/shm in the trial's mount namespace only. It needs no directory on the
 * machine, and the kernel frees it with the last process. `mount -n` keeps mount from writing to /run.
 */
const common = `
scratch=/dev/shm root=/dev/shm/root own=/dev/shm/root${trialDirectory}
cannot() { echo "$*" >&2; exit 1; }
is_private() { now=$(readlink "/proc/self/ns/$1") && case $TRIAL_OUTSIDE in *"$now"*) false ;; *"$1:"*) ;; *) false ;; esac; }
`;

/**
 * Builds a copy-on-write view of every mount in $root. No directory of the machine is bound there, so writes end in the
 * temporary directory, and the machine's sockets and devices are out of reach. A mount without overlay support stays hidden.
 * So does whatever autofs has not mounted yet, because its daemon cannot mount into these namespaces.
 */
const copyMachine = `
copy_mount() {
  [ "$(readlink -m "$root$1")" = "$root\${1%/}" ] || return
  layer=$(mktemp -d "$scratch/layer.XXXXXX") || return
  if timeout -s KILL 20 test -f "$1"; then cp -p "$1" "$layer/file" && mount -n --bind "$layer/file" "$root$1"; return; fi
  timeout -s KILL 20 test -d "$1" && mkdir -p "$root$1" "$layer/lower" "$layer/upper" "$layer/work" &&
    chown --reference="$1" "$layer/upper" && chmod --reference="$1" "$layer/upper" &&
    mount -n --bind "$1" "$layer/lower" &&
    mount -n -t overlay -o "nodev,nosuid,lowerdir=$layer/lower,upperdir=$layer/upper,workdir=$layer/work" trial "$root$1"
}
mounts=$(awk '$3 !~ /^(nsfs|proc|sysfs|cgroup2?|devtmpfs|devpts|rpc_pipefs)$/ { top[$2] = $3 }
  END { for (place in top) print place, top[place] }' /proc/self/mounts | LC_ALL=C sort)
mkdir "$root" && copy_mount / || cannot 'the machine cannot mount an overlay of its root file system'
printf '%s\\n' "$mounts" | sed 's/\\\\/\\\\0/g' | while read -r escaped type; do
  place=$(printf %b "$escaped")
  case $place/ in // | /proc/* | /sys/* | /dev/*) continue ;; esac
  [ "$type" != autofs ] && copy_mount "$place" 2>/dev/null && continue
  printf '%s\\n' "$place" >>"$scratch/hidden"
  # The configuration may name the mount only through a link.
  timeout -s KILL 20 find /etc/rabbitmq -xdev -lname "$place" -o -lname "$place/*" >>"$scratch/hidden" 2>/dev/null
done
mkdir "$own" "$scratch/own" "$scratch/dev" && mkdir -m 1777 "$scratch/dev/shm" &&
  ln -s /proc/self/fd "$scratch/dev/fd" && ln -s fd/1 "$scratch/dev/stdout" && ln -s fd/2 "$scratch/dev/stderr" &&
  mount -n --bind "$scratch/own" "$own" && mount -n --bind "$scratch/dev" "$root/dev" &&
  mount -n -t proc -o ro proc "$root/proc" || cannot 'the machine provides no private /dev and /proc'
for device in null zero random urandom; do
  touch "$root/dev/$device" && mount -n --bind "/dev/$device" "$root/dev/$device" || cannot "/dev/$device is missing"
done
`;

/**
 * Runs in the new network namespace, and proves the isolation before it starts the broker. Addresses get no prefix,
 * so there is no route to a neighbour. Without the dummy driver, the loopback interface carries them.
 */
const isolateAndStart = `${common}
for kind in net mnt pid uts ipc; do is_private $kind || cannot "the machine provides no private $kind namespace"; done
links=$(ip -o link show up) && [ -z "$links" ] && ip link set lo up || cannot 'the machine provides no private network'
device=trial0
{ ip link add name $device type dummy && ip link set $device up; } 2>/dev/null || device=lo
for address in $TRIAL_ADDRESSES; do
  case $address in *:*) at_once=nodad ;; *) at_once= ;; esac
  ip address replace "$address" dev $device $at_once || cannot "the private network refuses the address $address"
done
# With this setting, a listener may name a floating address that another machine holds.
for setting in $TRIAL_NONLOCAL_BIND; do echo 1 >"$setting" || cannot "the private network refuses $setting"; done
mount -n -t sysfs -o ro sysfs "$root/sys" || cannot 'the machine provides no private /sys'
exec chroot "$root" sh ${trialDirectory}/launch
`;

/** The arguments, if any, are the program that unpacks the new version. It has the machine's network, but only the copy's files. */
const work = `${common}
# Where the kernel shares the processor between sessions, nice alone has no effect on other sessions.
[ ! -e /proc/self/autogroup ] || nice >/proc/self/autogroup
${copyMachine}
while read -r name content; do printf %s "$content" | base64 -d >"$own/$name" || exit; done <"$scratch/input"
rm "$scratch/input"
if [ $# -gt 0 ]; then
  chroot "$root" setpriv --bounding-set=-sys_admin,-sys_module,-sys_ptrace,-net_admin,-mknod "$@" ||
    cannot 'the packages could not be downloaded and unpacked'
fi
exec unshare --net sh -c ${quoteWord(isolateAndStart)}
`;

/**
 * The first process of the namespaces: when it exits, the kernel kills all others and drops the mounts. It prints a
 * line twice a second, which fails once rabbitctl is gone. It counts memory itself, because not every machine has the
 * cgroup controller. At the end it prints `NAME BASE64` lines.
 */
const supervise = `${common}
trap 'exit 1' HUP INT TERM PIPE
[ $$ = 1 ] && is_private mnt && ! grep -q ' shared:' /proc/self/mountinfo || cannot 'the machine provides no private mounts'
mount -n -t tmpfs -o "size=\${TRIAL_KB}k,mode=700" rabbitctl-trial "$scratch" && cat >"$scratch/input" ||
  cannot 'the machine cannot mount a tmpfs'
setsid sh -c ${quoteWord(work)} rabbitctl-trial "$@" >"$scratch/setup" 2>&1 &
worker=$! limit=
read -r began rest </proc/uptime
while [ -z "$limit" ] && kill -0 $worker 2>/dev/null; do
  echo || exit
  sleep 0.5
  used=$({ df -Pk "$scratch"; cat /proc/[0-9]*/status; } 2>/dev/null |
    awk 'NR == 2 { sum = $3 } /^Rss(Anon|Shmem):/ { sum += $2 } END { print sum + 0 }')
  [ "$used" -lt $((TRIAL_KB * 9 / 10)) ] || limit=memory
  read -r now rest </proc/uptime
  [ $((\${now%.*} - \${began%.*})) -lt "$TRIAL_SECONDS" ] || limit=time
done
[ -n "$limit" ] || { wait $worker; [ $? != 137 ] || limit=killed; }
echo "limit $(printf %s "$limit" | base64)"
for file in setup hidden own/console own/broker/report; do
  case $file in */report) bytes=50000000 ;; *) bytes=200000 ;; esac
  [ ! -f "$scratch/$file" ] || [ -h "$scratch/$file" ] || echo "\${file##*/} $(tail -c $bytes "$scratch/$file" | base64 -w0)"
done
`;

/** Fails with the reason on stderr if the machine cannot isolate a trial. Runs as root, and changes nothing. */
export const requirementsScript = `${common}
export PATH="$PATH:/usr/sbin:/sbin"
for program in unshare nsenter setsid setpriv prlimit ip mount chroot timeout; do
  command -v $program >/dev/null || cannot "the machine lacks the program $program"
done
unshare --net ip link set lo up || cannot 'the machine provides no private network'
unshare --mount --propagation private --pid --uts --ipc --mount-proc --fork true || cannot 'the machine provides no private namespaces'
`;

/**
 * Runs a trial, as root. $1 is the time limit in seconds, $2 the memory limit in kB, $3 the pid of the serving broker or
 * empty; the rest unpacks the new version. stdin has the files of `trialDirectory` as `NAME BASE64` lines, among them
 * the script `launch`. If any step of the isolation fails, no broker starts.
 */
export const sandboxScript = `${requirementsScript}
export TRIAL_SECONDS="$1" TRIAL_KB="$2"
broker=$3; shift 3
umask 022
unset TMPDIR
TRIAL_OUTSIDE=$(readlink /proc/self/ns/* \${broker:+"/proc/$broker/ns/mnt"})
TRIAL_ADDRESSES=$(ip -o address show | awk '{ sub("/.*", "", $4) } $4 !~ /^(127\\.|::1$|fe80:)/ { print $4 }')
TRIAL_NONLOCAL_BIND=$(grep -lsx 1 /proc/sys/net/ipv[46]/ip_nonlocal_bind)
export TRIAL_OUTSIDE TRIAL_ADDRESSES TRIAL_NONLOCAL_BIND
echo 1000 >/proc/self/oom_score_adj || cannot 'the trial cannot raise its oom_score_adj, which protects the running broker'
set -- unshare --mount --propagation private --pid --uts --ipc --mount-proc --fork --kill-child sh -c ${quoteWord(supervise)} rabbitctl-trial "$@"
# A unit may have mounts of its own.
[ -z "$broker" ] || [ "$(readlink "/proc/$broker/ns/mnt")" = "$(readlink /proc/self/ns/mnt)" ] || set -- nsenter --target "$broker" --mount "$@"
scope="systemd-run --quiet --collect --scope --description=rabbitctl-trial -p MemoryMax=\${TRIAL_KB}K -p CPUWeight=7 -p CPUQuota=100%"
# Newer versions of systemd-run would expand the variables in the scripts.
! systemd-run --help 2>/dev/null | grep -q expand-environment || scope="$scope --expand-environment=no"
$scope true </dev/null >/dev/null 2>&1 || scope=
exec $scope timeout --foreground -s KILL $((TRIAL_SECONDS + 30)) nice -n 12 "$@"
`;

/** The directory that the trial's broker owns. */
export const brokerDirectory = `${trialDirectory}/broker`;

/** Returns the scripts that start the broker inside the sandbox, by file name. They hold secrets: send them over stdin. */
export function launchFiles(node: string, setup: BrokerSetup): Readonly<Record<string, string>> {
  return { launch: launchScript(node, setup), start: startScript(setup), 'env.conf': envConf(node, setup) };
}

/** Runs as root in the copy. Logs are deleted there, because appending to one would copy all of it into memory. */
const launchScript = (
  node: string,
  { user, group, groups, limits, logs, lowPorts, environment }: BrokerSetup,
): string => `
set -e
user=${quoteWord(user)} group=${quoteWord(group)} home=${quoteWord(environment.HOME ?? '/var/lib/rabbitmq')}
group=\${group:-$(id -g "$user")} groups=$(id -G "$user" | tr ' ' ,)
for name in ${quoteWords(groups)}; do groups=$groups,$(getent group "$name" | cut -d: -f3); done
case $group in *[!0-9]*) group=$(getent group "$group" | cut -d: -f3) ;; esac
mkdir -p ${brokerDirectory} ${trialDirectory}/empty "$home"
[ ! -d /var/lib/rabbitmq/mnesia ] || mount -n --bind ${trialDirectory}/empty /var/lib/rabbitmq/mnesia
[ ! -d /var/log/rabbitmq ] || find /var/log/rabbitmq/ -type f -size +64k -delete
rm -f -- ${quoteWords(logs)}
echo ${randomBytes(20).toString('hex')} >"$home/.erlang.cookie"
chmod 400 "$home/.erlang.cookie"
chown "$user:$group" "$home/.erlang.cookie" ${brokerDirectory} ${trialDirectory}/empty
printf '\\n127.0.0.1 %s\\n' ${quoteWord(hostOf(node))} "$(uname -n)" >>/etc/hosts
# Like systemd, settle for the highest limit that the machine allows.
for limit in ${quoteWords(limits)} --core=0; do
  prlimit --pid $$ "$limit" 2>/dev/null || prlimit --pid $$ "\${limit%=*}=$(prlimit --raw --noheadings -o HARD "\${limit%=*}")"
done
set -- setpriv --reuid="$(id -u "$user")" --regid="$group" --groups="$groups" --no-new-privs --bounding-set=-sys_admin,-sys_chroot,-sys_ptrace,-net_admin,-mknod
${lowPorts ? 'set -- "$@" --inh-caps=+net_bind_service --ambient-caps=+net_bind_service' : ''}
"$@" true
exec "$@" env -i /bin/sh ${trialDirectory}/start >${trialDirectory}/console 2>&1
`;

/** One unbound scheduler keeps the trial to about one core. */
const startScript = ({ environment, directory, server }: BrokerSetup): string => `
${exportLines({ ...environment, RABBITMQ_CONF_ENV_FILE: envConfFile })}
cd ${quoteWord(directory)} || exit
exec ${quoteWord(server)} +S 1:1 +SDcpu 1:1 +stbt u +sbwt none -run file eval ${trialDirectory}/agent -s erlang halt
`;

const envConfFile = `${trialDirectory}/env.conf`;

/** Reads the node's rabbitmq-env.conf, and then replaces the identity and the data paths, wherever they were set. */
function envConf(node: string, { environment }: BrokerSetup): string {
  const original = quoteWord(environment.RABBITMQ_CONF_ENV_FILE ?? '/etc/rabbitmq/rabbitmq-env.conf');
  const replaced = exportLines({
    RABBITMQ_NODENAME: `rabbitctl-trial@${hostOf(node)}`,
    // The agent boots the broker. Without `-s rabbit boot`, no probe mistakes this process for a node.
    RABBITMQ_NODE_ONLY: 'true',
    RABBITMQ_MNESIA_BASE: brokerDirectory,
    RABBITMQ_MNESIA_DIR: `${brokerDirectory}/data`,
    RABBITMQ_QUORUM_DIR: `${brokerDirectory}/data/quorum`,
    RABBITMQ_STREAM_DIR: `${brokerDirectory}/data/stream`,
    RABBITMQ_FEATURE_FLAGS_FILE: `${brokerDirectory}/feature-flags`,
    RABBITMQ_PLUGINS_EXPAND_DIR: `${brokerDirectory}/plugins`,
    RABBITMQ_PID_FILE: `${brokerDirectory}/pid`,
    ERL_CRASH_DUMP_SECONDS: '0',
  });
  return `
[ ! -f ${original} ] || . ${original}
${replaced}
unset RABBITMQ_ERLANG_COOKIE ERLANG_COOKIE
for trial_name in ERL_FLAGS ERL_AFLAGS ERL_ZFLAGS SERVER_ERL_ARGS SERVER_START_ARGS SERVER_ADDITIONAL_ERL_ARGS \\
  RABBITMQ_SERVER_ERL_ARGS RABBITMQ_SERVER_START_ARGS RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS; do
  eval "trial_value=\\\${$trial_name-}"
  case $trial_value in *-setcookie*)
    trial_value=$(printf %s "$trial_value" | sed -E 's/-setcookie\\s+\\S+//g')
    eval "$trial_name=\\$trial_value" ;;
  esac
done
`;
}

const exportLines = (variables: Readonly<Record<string, string>>): string =>
  Object.entries(variables)
    .map(([name, value]) => `export ${name}=${quoteWord(value)}`)
    .join('\n');

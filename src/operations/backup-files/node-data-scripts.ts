import { findBroker, recordDirectory } from '../../ssh/broker-scripts.js';
import { wrapAsRabbitmq } from '../../ssh/sudo.js';

/**
 * The shell function `belongs_to_node PATH` says whether an entry of the `mnesia` directory belongs to `$node`. It lists the names
 * that RabbitMQ uses, because a pattern such as `rabbit@mq1-*` also matches the node `rabbit@mq1-b`.
 */
export const belongsToNode = `
belongs_to_node() {
  case \${1##*/} in
    "$node" | "$node.pid" | "$node-feature_flags" | "$node-plugins-expand" | "$node-upgrade-backup" | "$node-rename") ;;
    *) return 1 ;;
  esac
}
`;

/** Where packages keep a node's data. Scripts are given it as $1. */
export const dataHome = '/var/lib/rabbitmq';

/**
 * Allows one script at a time on a machine: a script keeps running after its connection drops. Root holds the lock
 * outside the home of rabbitmq. Work inside that home runs as rabbitmq, because that user can create symlinks there.
 */
const takeScriptLock = `
exec 9>/run/rabbitctl-restore.lock || exit
flock -w 30 9 || { echo 'an earlier attempt is still running on the machine' >&2; exit 75; }
`;

/** Writes stdin to archive $2 at offset $3. An interrupted chunk is rewritten from its start. */
export const appendScript = `${takeScriptLock}${wrapAsRabbitmq(`
umask 077; file=$1/rabbitctl-$2.tar.gz at=$3
[ -e "$file" ] || : > "$file" || exit
truncate -s "$at" -- "$file" && cat >> "$file"
`)}`;

// Checks only this node: other brokers on the machine may keep running. A service in transition counts as running.
const brokerRunsFunction = `
node=$4
${findBroker}
runs() {
  find_broker
  [ -z "$pid" ] || return 0
  [ -n "$service" ] || return 1
  case $(systemctl is-active "$service") in active | activating | deactivating | reloading) ;; *) return 1 ;; esac
}
`;

/** Prints how many bytes of archive $2 have arrived. */
export const uploadedBytesScript = 'stat -c %s -- "$1/rabbitctl-$2.tar.gz" 2>/dev/null || echo 0';

/**
 * Unpacks the archive next to the existing data. A marker file holds the node's name and the time of its last write. It
 * replaces any marker in the archive, which an earlier restore left there.
 */
const unpack = wrapAsRabbitmq(`
home=$1 sum=$3 file=$1/rabbitctl-$2.tar.gz new=$1/rabbitctl-$2.new
cd "$home" || exit
echo "$sum  $file" | sha256sum -c - >/dev/null 2>&1 || { rm -f -- "$file"; echo 'checksum mismatch after the upload: the next attempt uploads the archive again' >&2; exit 1; }
rm -rf -- "$new"
needs=$(( $(gzip -dc -- "$file" | wc -c) / 1024 )) free=$(df -Pk . | awk 'NR==2 { print $4 }')
[ "$needs" -lt "$free" ] || { echo "$needs kB are needed in $home, $free kB are free" >&2; exit 1; }
mkdir -m 700 -- "$new" && tar -C "$new" -xzpf "$file" || { rm -rf -- "$new"; exit 1; }
data=$new/var/lib/rabbitmq/mnesia
[ -d "$data" ] || { rm -rf -- "$new"; echo 'the archive contains no data directory' >&2; exit 1; }
rm -f -- "$data"/rabbitctl-restored-*
written=$(find "$data/$4" -type f -printf '%T@\\n' | sort -n | tail -1)
printf '%s\\nwritten %s\\n' "$4" "$written" > "$data/rabbitctl-restored-$sum" && sync
`);

/** The shell function `marks_node FILE` says whether a marker file is about `$node`. The markers of 0.1.0 are empty. */
const marksNode = `
marks_node() { [ -e "$1" ] && { [ ! -s "$1" ] || grep -qxF -- "$node" "$1"; }; }
`;

/** Deletes the marker files of node $2. */
export const deleteMarkersScript = `${marksNode}
node=$2
for mark in "$1"/mnesia/rabbitctl-restored-*; do ! marks_node "$mark" || rm -f -- "$mark" || exit; done
`;

// If another node shares the data directory, or $5 names a custom one, moves only the entries named after this node.
const move = wrapAsRabbitmq(`${belongsToNode}${marksNode}
node=$4 new=$1/rabbitctl-$2.new others=$5
data=\${5:-mnesia} marks=\${5:+${dataHome}/}mnesia
cd "$1" || exit
for path in mnesia/*@*; do
  [ ! -e "$path" ] || belongs_to_node "$path" || others=yes
done
for path in mnesia/rabbitctl-restored-*; do
  [ ! -e "$path" ] || marks_node "$path" || others=yes
done
count=1; while [ -e "rabbitctl-$2.before-$count" ]; do count=$((count + 1)); done
before=rabbitctl-$2.before-$count new=$new/var/lib/rabbitmq/mnesia
if [ -n "$others" ]; then
  mkdir -m 700 "$before" || exit
  for path in "$marks"/rabbitctl-restored-*; do ! marks_node "$path" || rm -f -- "$path" || exit; done
  for path in "$data"/*; do ! belongs_to_node "$path" || mv "$path" "$before/" || exit; done
  for path in "$new"/*; do ! belongs_to_node "$path" || mv -f "$path" "$data/" || exit; done
  mkdir -p "$marks" && mv -f "$new"/rabbitctl-restored-* "$marks/" || exit
else
  [ ! -e mnesia ] || mv mnesia "$before" || exit
  mv "$new" mnesia || exit
fi
sync && rm -rf -- "$1/rabbitctl-$2.new" "$1/rabbitctl-$2.tar.gz"
`);

/**
 * Replaces the data of node $4 with archive $2, whose checksum is $3, and keeps the old data under another name. Names
 * do not depend on the attempt, so a retry finds earlier files. Moves nothing while the broker runs, and masks the
 * service so that it cannot start meanwhile.
 */
export const replaceDataScript = `${takeScriptLock}${brokerRunsFunction}
${unpack} || exit
find_broker
if [ -n "$service" ]; then
  case $(systemctl is-enabled "$service") in
  masked*) ;;
  *)
    masked=$service
    trap 'systemctl unmask --runtime --quiet "$masked"' EXIT
    trap 'exit 1' HUP INT TERM
    systemctl mask --runtime --quiet "$masked" || exit
    ;;
  esac
fi
if runs; then echo 'the broker was started during the restore: nothing was moved' >&2; exit 69; fi
${move}
`;

/** Succeeds if the data of node $3 came from the archive with checksum $2 and no broker has written to it since. $4 is its custom base directory, if any. */
export const isRestoredScript = `${belongsToNode}${marksNode}
mark=$1/mnesia/rabbitctl-restored-$2 node=$3 data=\${4:-$1/mnesia}
marks_node "$mark" && [ -d "$data/$node" ] || exit
for path in "$data"/*; do
  ! belongs_to_node "$path" || [ -z "$(find "$path" -newer "$mark" -type f -print -quit 2>/dev/null)" ] || exit
done
`;

/** Lists the old data kept by this and earlier attempts, one directory per line. */
export const listPreviousDataScript = 'ls -d -- "$1/rabbitctl-$2".before-* 2>/dev/null; true';

/**
 * Prints the reasons, if any, why the data of node $2 is not in the packages' default location. A mount point counts,
 * because it cannot be moved.
 */
export const dataLocationScript = `
home=$1 node=$2
${findBroker}
find_broker
[ -n "$service" ] || [ -z "$pid" ] || tr '\\0' '\\n' <"/proc/$pid/environ" | grep -E '^RABBITMQ_MNESIA_(BASE|DIR)='
[ -n "$service$pid" ] || sed -n "s/^export \\(RABBITMQ_MNESIA_\\(BASE\\|DIR\\)=.*\\)/\\1/p" "${recordDirectory}/$2" 2>/dev/null
grep -E '^ *(export +)?(RABBITMQ_)?MNESIA_(BASE|DIR)=' /etc/rabbitmq/rabbitmq-env.conf 2>/dev/null
service_environment | grep -E '^RABBITMQ_MNESIA_(BASE|DIR)='
if [ -L "$home/mnesia" ]; then echo "$home/mnesia is a symlink"; fi
if [ -d "$home/mnesia" ] && [ "$(stat -c %d "$home")" != "$(stat -c %d "$home/mnesia")" ]; then echo "$home/mnesia is a file system of its own"; fi
exit 0
`;

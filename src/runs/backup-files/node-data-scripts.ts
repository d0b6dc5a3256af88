import { locateBroker, locateData, wrapAsKeeper } from '../../machines/broker/broker-scripts.ts';
import { script } from '../../ssh/script.ts';

/** The shell function `holds_cookie FILE`. */
export const holdsCookie = script('runs/backup-files/scripts/holds-cookie.sh');

/** The shell function `belongs_to_node PATH`. */
export const belongsToNode = script('runs/backup-files/scripts/belongs-to-node.sh');

/** Where packages keep a node's data. Scripts are given it as $1. */
export const dataHome = '/var/lib/rabbitmq';

/**
 * Allows one script at a time on a machine: a script keeps running after its connection drops. Root holds the lock
 * outside the home of rabbitmq. Work inside that home runs as rabbitmq, because that user can create symlinks there.
 */
const takeScriptLock = `
lock=/run/rabbitctl-restore.lock
[ -z "$RABBITCTL_NO_ROOT" ] || { lock=$HOME/.local/state/rabbitctl/restore.lock; mkdir -p "\${lock%/*}"; }
exec 9>"$lock" || exit
flock -w 30 9 || { echo 'an earlier attempt is still running on the machine' >&2; exit 75; }
`;

/** Writes stdin to archive $2 at offset $3. An interrupted chunk is rewritten from its start. */
export const appendScript = `${takeScriptLock}${wrapAsKeeper(`
umask 077; file=$1/rabbitctl-$2.tar.gz at=$3
[ -e "$file" ] || { mkdir -p "$1" && : > "$file"; } || exit
truncate -s "$at" -- "$file" && cat >> "$file"
`)}`;

// Checks only this node: other brokers on the machine may keep running. A service in transition, or without an answer, counts as running.
const brokerRunsFunction = `
node=$4
${locateBroker}
locate_own_broker
runs() {
  find_broker
  [ -z "$pid" ] || return 0
  [ -n "$service" ] || return 1
  case $(systemctl is-active "$service") in inactive | failed | unknown) return 1 ;; esac
}
`;

/** Prints how many bytes of archive $2 have arrived. */
export const uploadedBytesScript = 'stat -c %s -- "$1/rabbitctl-$2.tar.gz" 2>/dev/null || echo 0';

const unpack = wrapAsKeeper(script('runs/backup-files/scripts/unpack-data.sh'));

const marksNode = script('runs/backup-files/scripts/marks-node.sh');

/** Deletes the marker files of node $2. */
export const deleteMarkersScript = `${marksNode}
node=$2
for mark in "\${own_marks:-$1/mnesia}"/rabbitctl-restored-*; do ! marks_node "$mark" || rm -f -- "$mark" || exit; done
`;

const move = wrapAsKeeper(script('runs/backup-files/scripts/move-data.sh'));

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
${locateData}locate_data
export moved_parts
${move}
`;

/** Succeeds if the data of node $3 came from the archive with checksum $2 and no broker has written to it since. $4 is its custom base directory, if any. */
export const isRestoredScript = `${belongsToNode}${marksNode}
mark=\${own_marks:-$1/mnesia}/rabbitctl-restored-$2 node=$3 data=\${4:-$1/mnesia}
marks_node "$mark" && [ -d "$data/$node" ] || exit
for path in "$data"/*; do
  ! belongs_to_node "$path" || { newer=$(find "$path" -newer "$mark" -type f -print -quit) && [ -z "$newer" ]; } || exit
done
`;

/** Lists the old data kept by this and earlier attempts, one directory per line. $1 is the checksum; the places follow. */
export const listPreviousDataScript =
  'sum=$1; shift; for place; do ls -d -- "$place/rabbitctl-$sum".before-* 2>/dev/null; done; true';

/**
 * Prints the reasons, if any, why the data of node $2 is not in the packages' default location. A mount point counts,
 * because it cannot be moved.
 */
export const dataLocationScript = `
home=$1 node=$2
${locateBroker}
locate_own_broker
if [ -n "$prefix" ]; then
  echo "RABBITMQ_MNESIA_BASE=$data_base"
  [ "$data_dir" = "$data_base/$node" ] || echo "RABBITMQ_MNESIA_DIR=$data_dir"
  exit 0
fi
[ -n "$service" ] || [ -z "$pid" ] || environment_of "$pid" | grep -E '^RABBITMQ_MNESIA_(BASE|DIR)='
[ -n "$service$pid" ] || sed -n "s/^export \\(RABBITMQ_MNESIA_\\(BASE\\|DIR\\)=.*\\)/\\1/p" "$record" 2>/dev/null
grep -E '^ *(export +)?(RABBITMQ_)?MNESIA_(BASE|DIR)=' "$env_file" 2>/dev/null
service_environment | grep -E '^RABBITMQ_MNESIA_(BASE|DIR)='
if [ -L "$home/mnesia" ]; then echo "$home/mnesia is a symlink"; fi
if [ -d "$home/mnesia" ] && [ "$(stat -c %d "$home")" != "$(stat -c %d "$home/mnesia")" ]; then echo mounted; fi
exit 0
`;

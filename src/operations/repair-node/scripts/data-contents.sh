# $1 is the node. Prints the queues in its data directory, and why the directory cannot be set aside.
node=$1
. machines/broker/scripts/locate-broker.sh
. machines/broker/scripts/locate-data.sh
. ssh/scripts/become-rabbitmq.sh
locate_own_broker
locate_data
data=$data_dir
printf 'directory %s\n' "$data"
cd -- "$data" || exit
base=$(dirname -- "$data") || exit
for directory in . msg_stores msg_stores/vhosts msg_stores/vhosts/*/ msg_stores/vhosts/*/queues "$quorum_dir" "$quorum_dir/$node" "$quorum_dir/$node"/*/ "$stream_dir"; do
  can_list "$directory" || { echo "$directory cannot be listed" >&2; exit 1; }
done
[ ! -L "$data" ] || echo 'obstacle it is a symbolic link'
[ "$(stat -Lc %d .)" = "$(stat -Lc %d -- "$base")" ] && ! mountpoint -q . 2>/dev/null || echo 'obstacle it is a file system of its own'
# The volume of a pod belongs to root, and its group may write.
[ "$(stat -Lc %U . "$base" | sort -u)" = rabbitmq ] || { [ -n "$RABBITCTL_NO_ROOT" ] && [ -w "$base" ]; } ||
  echo 'obstacle it, or the directory above it, does not belong to the user rabbitmq'
set -- .
for part in $moved_parts; do
  echo "moved ${part#*:}"
  entries=${part#*:}/$(part_entries "${part%%:*}")
  # shellcheck disable=SC2086 # the entries are a pattern
  ! has_match $entries || echo "entries $entries"
  set -- "$@" "${part#*:}"
done
printf '%s\n' "$data_obstacles" | sed -n 's/^./obstacle &/p'
[ -z "$has_mounts" ] || echo 'obstacle a file system is mounted inside it'
{ printf '%s\n' "$environment"; cat -- "$env_file" ${pid:+"/proc/$pid/cmdline"} 2>/dev/null; } |
  grep -aqE '^[^#]*(-setcookie|ERLANG_COOKIE=)'
case $? in 0) echo 'cookie in settings' ;; 1) ;; *) exit 1 ;; esac
echo "size $(du -skc -- "$@" 2>/dev/null | tail -1 | cut -f1)"
echo "free $(df -Pk . | awk 'NR==2 { print $4 }')"
# Puppet deletes the directory mnesia, so a copy is safer above it.
above=$base/; above=${above%%/mnesia/*}
if [ "$above" != "$base/" ] && [ -z "$RABBITCTL_NO_ROOT" ] && (become_rabbitmq test -w "$above"); then
  echo "outside $(df -Pk -- "$above" | awk 'NR==2 { print $4 }') $above"
fi
# A queue whose name cannot be read is listed by its path.
for queue in msg_stores/vhosts/*/queues/*/; do
  [ -d "$queue" ] || continue
  name=$(tr '\n' '\t' 2>/dev/null < "$queue.queue_name")
  printf 'classic %s\n' "${name:-$queue}"
done
for config in "$quorum_dir/$node"/*/config; do
  [ ! -f "$config" ] || printf 'quorum %s\n' "$(sed 's/^ *//' "$config" | tr -d '\n' | grep -o '{resource,[^}]*}' | head -1 | grep . || printf %s "$config")"
done
for stream in "$stream_dir"/$(part_entries stream); do
  [ ! -d "$stream" ] || printf 'stream %s\n' "${stream##*/}"
done

# $1 is the node. Prints the queues in its data directory, and why the directory cannot be set aside.
node=$1
. ssh/scripts/locate-broker.sh
. ssh/scripts/locate-data.sh
locate_own_broker
locate_data
data=$data_dir
printf 'directory %s\n' "$data"
cd -- "$data" || exit
base=$(dirname -- "$data")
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
  ! ls -d $entries >/dev/null 2>&1 || echo "entries $entries"
  set -- "$@" "${part#*:}"
done
printf '%s\n' "$data_obstacles" | sed -n 's/^./obstacle &/p'
[ -z "$has_mounts" ] || echo 'obstacle a file system is mounted inside it'
{ printf '%s\n' "$environment"; cat -- "$env_file" ${pid:+"/proc/$pid/cmdline"} 2>/dev/null; } |
  grep -aqE '^[^#]*(-setcookie|ERLANG_COOKIE=)' && echo 'cookie in settings'
echo "size $(du -skc -- "$@" 2>/dev/null | tail -1 | cut -f1)"
echo "free $(df -Pk . | awk 'NR==2 { print $4 }')"
for queue in msg_stores/vhosts/*/queues/*/; do
  [ ! -d "$queue" ] || printf 'classic %s\n' "$(tr '\n' '\t' < "$queue.queue_name" 2>/dev/null || printf %s "$queue")"
done
for config in "$quorum_dir/$node"/*/config; do
  [ ! -f "$config" ] || printf 'quorum %s\n' "$(sed 's/^ *//' "$config" | tr -d '\n' | grep -o '{resource,[^}]*}' | head -1 | grep . || printf %s "$config")"
done
for stream in "$stream_dir"/$(part_entries stream)/; do
  [ ! -d "$stream" ] || printf 'stream %s\n' "$(basename -- "$stream")"
done

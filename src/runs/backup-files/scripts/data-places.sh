# Prints what locate_data finds. The arguments, if any, are the directories that the running broker uses for quorum queues, the
# write-ahead log and streams.
# shellcheck disable=SC2154 # locate_broker sets the variables
. machines/broker/scripts/locate-data.sh
. machines/broker/scripts/become-keeper.sh
locate_data
# A backup would hold only the link.
[ $# = 0 ] || [ ! -L "$data_dir" ] || add_obstacle "$data_dir is a symbolic link"
for found in "$quorum_dir" "$wal_dir" "$stream_dir"; do
  [ $# -gt 0 ] || break
  [ "$(real_path "$1")" = "$found" ] || add_obstacle "the broker uses $1, but its settings name $found"
  shift
done
printf '%s\n' "$data_obstacles" | sed -n 's/^./obstacle &/p'
[ -z "$has_mounts" ] || echo "mounts $data_dir"
for part in $moved_parts; do
  near=${part#*:}
  # shellcheck disable=SC2046 # the entries are a pattern
  size=$(du -sbc -- "$near"/$(part_entries "${part%%:*}") 2>/dev/null | awk 'END { if (NR) printf "%.0f", $1 / 1024; else print "unknown" }')
  while [ ! -d "$near" ]; do near=$(dirname -- "$near"); done
  (become_keeper test -w "$near") && access=writable || access=closed
  echo "moved ${part%%:*} ${part#*:} $size $access"
done

# $1 is the node. Prints the queues in its data directory, and why the directory cannot be set aside.
node=$1
. ssh/scripts/locate-broker.sh
locate_own_broker
data=$data_dir
printf 'directory %s\n' "$data"
cd -- "$data" || exit
base=$(dirname -- "$data")
[ ! -L "$data" ] || echo 'obstacle it is a symbolic link'
[ "$(stat -Lc %d .)" = "$(stat -Lc %d -- "$base")" ] && ! mountpoint -q . 2>/dev/null || echo 'obstacle it is a file system of its own'
[ "$(stat -Lc %U . "$base" | sort -u)" = rabbitmq ] || echo 'obstacle it, or the directory above it, does not belong to the user rabbitmq'
if [ -n "$(path_in_settings QUORUM_DIR '')$(path_in_settings STREAM_DIR '')" ] || [ -L quorum ] || [ -L stream ] ||
  grep -qsE '^[^#%]*(\.|\{ *)(wal_)?data_dir\b' "$conf_dir"/rabbitmq.conf "$conf_dir"/conf.d/*.conf "$conf_dir"/advanced.config; then
  echo 'obstacle quorum queues or streams have their data elsewhere'
fi
{ printf '%s\n' "$environment"; cat -- "$env_file" ${pid:+"/proc/$pid/cmdline"} 2>/dev/null; } |
  grep -aqE '^[^#]*(-setcookie|ERLANG_COOKIE=)' && echo 'cookie in settings'
echo "size $(du -sk . | cut -f1)"
echo "free $(df -Pk . | awk 'NR==2 { print $4 }')"
for queue in msg_stores/vhosts/*/queues/*/; do
  [ ! -d "$queue" ] || printf 'classic %s\n' "$(tr '\n' '\t' < "$queue.queue_name" 2>/dev/null || printf %s "$queue")"
done
for config in quorum/*/*/config; do
  [ ! -f "$config" ] || printf 'quorum %s\n' "$(sed 's/^ *//' "$config" | tr -d '\n' | grep -o '{resource,[^}]*}' | head -1 | grep . || printf %s "$config")"
done
for stream in stream/*/; do
  [ ! -d "$stream" ] || printf 'stream %s\n' "$(basename -- "$stream")"
done

# $1 is the node. If its logs are on the disk of its data, prints `total KILOBYTES DIRECTORY` and `largest BYTES FILE`.
node=$1
. machines/broker/scripts/locate-broker.sh
locate_own_broker
# log.dir in rabbitmq.conf may name another directory.
open_log=$([ -z "$pid" ] || readlink "/proc/$pid/fd/"* 2>/dev/null | grep -F "/$node.log" | head -1)
logs=$log_dir
[ -z "$open_log" ] || logs=$(dirname -- "$open_log")
[ -d "$logs" ] && [ "$(stat -L -c %d "$logs")" = "$(stat -L -c %d "$data_dir")" ] || exit 0
# Other programs may write to the same directory.
own_logs() {
  find "$logs/" -maxdepth 1 -type f \( -name "$node.log" -o -name "$node.log[.-]*" -o -name "${node}_upgrade.log*" -o -name erl_crash.dump \) -exec "$@" {} +
}
echo "total $(own_logs du -k | awk '{ sum += $1 } END { printf "%.0f", sum }') $logs"
own_logs stat -c 'largest %s %n' | sort -k2 -rn | head -1

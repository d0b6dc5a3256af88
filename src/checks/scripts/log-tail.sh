# $1 is the node name: other brokers on the machine have their own logs and services.
# Errors in the configuration go only to stdout, which Debian's unit appends to a file. Its text counts from the last
# successful boot on, without the banner.
node=$1
. ssh/scripts/locate-broker.sh
locate_broker
logs=$(ls -t "$log_dir/$node.log" "$log_dir/$node"_upgrade.log 2>/dev/null | head -2)
[ -z "$service" ] || journalctl -u "$service" -o cat -n 60 --no-pager 2>/dev/null
output=$([ -z "$service" ] || systemctl cat "$service" 2>/dev/null | sed -n 's/^StandardOutput=//p' | tail -1 | cut -s -d: -f2-)
# shellcheck disable=SC2010 # ls sorts by time
for log in ${logs:-$(ls -t "$log_dir"/*.log 2>/dev/null | grep -v '@[^/]*$' | head -2)}; do
  [ "$log" = "$output" ] || tail -n 60 "$log"
done
[ ! -f "$output" ] || tail -n 120 "$output" | awk '
  /^[^ ]|Starting broker/ { text = text substr($0, 1, 1000) "\n" } /completed with [0-9]+ plugins/ { text = "" } END { printf "%s", text }'

# $1 is the node name: other brokers on the machine have their own logs and services.
# Errors in the configuration go only to stdout, which Debian's unit appends to a file. Its text counts from the last
# successful boot on, without the banner.
node=$1
. machines/broker/scripts/locate-broker.sh
. machines/broker/scripts/boot-state.sh
locate_broker

# One crash can fill hundreds of lines, and its reason comes first. So if the last 60 lines have an error, or a new
# attempt has displaced it, this also prints the start of each earlier error, and the lines that tell boots apart.
earlier_reasons() {
  tail -n 60 "$1" | grep -q '\[error\]' || is_boot_loop || return 0
  tail -n 3000 "$1" | head -n -60 | awk '
    /\[error\]/ && $2 != time && left < 1 { left = 1 }
    /(Channel error on|Error on AMQP) connection/ && left < 2 { left = 2 }
    /BOOT FAILED|exception (exit|error|throw):|  reason:|Reason for termination/ { left = 20 }
    left-- > 0 || /Server startup complete|synced tables|Logging: |Applying definitions from|Ready to start client/ { print substr($0, 1, 5000) }
    /  (offender|ancestors):/ { left = 0 }
    { time = $2 }' | tail -n 400
}

logs=$(ls -t "$log_dir/$node.log" "$log_dir/$node"_upgrade.log 2>/dev/null | head -2)
[ -z "$service" ] || journalctl -u "$service" -o cat -n 60 --no-pager 2>/dev/null
output=$([ -z "$service" ] || systemctl cat "$service" 2>/dev/null | sed -n 's/^StandardOutput=//p' | tail -1 | cut -s -d: -f2-)
# shellcheck disable=SC2010 # ls sorts by time
for log in ${logs:-$(ls -t "$log_dir"/*.log 2>/dev/null | grep -v '@[^/]*$' | head -2)}; do
  [ "$log" = "$output" ] || { earlier_reasons "$log"; tail -n 60 "$log"; }
done
[ ! -f "$output" ] || tail -n 120 "$output" | awk '
  /^[^ ]|Starting broker/ { text = text substr($0, 1, 1000) "\n" } /completed with [0-9]+ plugins/ { text = "" } END { printf "%s", text }'

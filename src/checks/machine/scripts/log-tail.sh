# $1 is the node name: other brokers on the machine have their own logs and services.
# Errors in the configuration go only to stdout, which Debian's unit appends to a file. Its text counts from the last
# successful boot on, without the banner.
node=$1
. machines/broker/scripts/locate-broker.sh
. machines/broker/scripts/boot-state.sh
. checks/facts/scripts/dated-log.sh
locate_broker

# Prints the last $1 lines of its input, and with $2 the start of each earlier error and the lines that tell boots apart.
# A line comes with the first line of its entry, which shows whether it is a part of a client's name.
select_lines() {
  tail -n 3001 | awk -v count="$1" -v earlier="$2" '
    { line[NR] = substr($0, 1, 5000); prefix = match($0, /^[^<]*\] <[0-9.]+>/) ? substr($0, 1, RLENGTH) : NR }
    { head[NR] = prefix == last ? head[NR - 1] : NR; last = prefix }
    /\[error\]/ && $2 != time && left < 1 { left = 1 }
    /(Channel error on|Error on AMQP) connection/ && left < 2 { left = 2 }
    /BOOT FAILED|exception (exit|error|throw):|  reason:|Reason for termination/ { left = 20 }
    left-- > 0 || /Server startup complete|synced tables|Logging: |Applying definitions from|> Importing [a-z]+ [0-9]|Ready to start client/ { wanted[NR] = earlier }
    /  (offender|ancestors):/ { left = 0 }
    { time = $2 }
    END {
      for (n = NR; n > 0 && !(NR > 3000 && head[n] == 1); n--)
        if (n > NR - count || (wanted[n] && ++more <= 400)) shown[n] = shown[head[n]] = 1
      for (n = 1; n <= NR; n++) if (shown[n]) print line[n]
    }'
}

# One crash can fill hundreds of lines, and its reason comes first. So earlier errors count if the last 60 lines have
# one, or if a new attempt or the shutdown after a failed boot has displaced it.
end_of_log() {
  earlier=0
  if tail -n 60 "$1" | grep -q '\[error\]' || is_boot_loop; then earlier=1; fi
  if tail -n 3001 "$1" | grep -aE '> (BOOT FAILED|Server startup complete)' | tail -n 1 | grep -q FAILED; then earlier=1; fi
  tail -n 3001 "$1" | with_dates | select_lines 60 "$earlier"
}

logs=$(ls -t "$log_dir/$node.log" "$log_dir/$node"_upgrade.log 2>/dev/null | head -2)
[ -z "$service" ] || read_journal 3001 | with_dates | select_lines 60 0
output=$([ -z "$service" ] || systemctl cat "$service" 2>/dev/null | sed -n 's/^StandardOutput=//p' | tail -1 | cut -s -d: -f2-)
# shellcheck disable=SC2010 # ls sorts by time
for log in ${logs:-$(ls -t "$log_dir"/*.log 2>/dev/null | grep -v '@[^/]*$' | head -2)}; do
  [ "$log" = "$output" ] || end_of_log "$log"
done
[ ! -f "$output" ] || select_lines 120 0 <"$output" | awk '
  /^[^ ]|Starting broker/ { text = text substr($0, 1, 1000) "\n" } /completed with [0-9]+ plugins/ { text = "" } END { printf "%s", text }'

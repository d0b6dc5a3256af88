# Prints the versions, settings and recent output of a node. $1 is the node, $2 a mark that begins each part, $3 the
# age of the oldest log line in seconds, and $4 and $5 the most bytes of a log and of another part.
# Further arguments are the log and configuration files that the node reports.
node=$1 mark=$2 age=$3 log_bytes=$4 file_bytes=$5
shift 5
. machines/broker/scripts/locate-broker.sh
locate_own_broker
part() { printf '\n%s %s\n' "$mark" "$*"; }
# The broker's user can put links in these directories, and root must not follow them for it.
as_broker() {
  if [ "$(id -u)" != 0 ] || [ "$broker_user" = root ]; then "$@"
  elif command -v runuser >/dev/null 2>&1; then runuser -u "$broker_user" -- "$@"
  else su -s /bin/sh -c 'exec "$0" "$@"' -- "$broker_user" "$@"; fi
}

part versions
[ -z "$archive" ] || echo "RabbitMQ $(archive_version) in $archive"
dpkg-query -W -f '${Package} ${Version} ${db:Status-Status}\n' rabbitmq-server erlang-base esl-erlang 2>/dev/null ||
  rpm -q rabbitmq-server erlang 2>/dev/null
sed -n 's/^PRETTY_NAME=//p' /etc/os-release 2>/dev/null
uname -srm
echo "host name: $(hostname)"

if [ -n "$service" ]; then
  part service
  systemctl show -p Id -p ActiveState -p SubState -p Result -p NRestarts -p ActiveEnterTimestamp -p LimitNOFILE "$service"
  part journal
  journalctl -u "$service" -o short-iso --since "-${age}s" --no-pager -q 2>&1 | tail -c "$((file_bytes + 1))"
fi

part cookie
as_broker cat "$cookie_file" 2>/dev/null
part environment
printf '%s\n' "$environment"

config=$(path_in_settings CONFIG_FILE "$conf_dir/rabbitmq")
{
  printf '%s\n' "$config" "$config.conf" "$config.config" "$conf_dir"/conf.d/*.conf "$env_file" "$plugins_file"
  printf '%s\n' "$(path_in_settings ADVANCED_CONFIG_FILE "$conf_dir/advanced.config")" "$@"
} | grep -E '^/.*(\.conf|\.config|/enabled_plugins)$' | awk '!seen[$0]++' | head -50 | while IFS= read -r file; do
  [ -f "$file" ] || continue
  case $file in "$env_file" | */rabbitmq-env.conf) kind=variables ;; *) kind=config ;; esac
  if as_broker test -r "$file"; then part "$kind" "$file"; as_broker head -c "$((file_bytes + 1))" -- "$file"; else part unreadable "$file"; fi
done

log=$log_dir/$node.log
for file; do case $file in *_upgrade.log) ;; /*.log) log=$file; break ;; esac; done
if as_broker test -r "$log"; then
  part log "$log"
  # The broker logs in local time. A line without a time belongs to the line before it.
  since=$(date -d "@$(($(date +%s) - age))" '+%Y-%m-%d %H:%M:%S')
  # shellcheck disable=SC2012 # ls sorts by time
  ls -tr -- "$log" "$log".* 2>/dev/null | while IFS= read -r file; do
    [ -z "$(find "$file" -mmin "-$((age / 60 + 1))")" ] || as_broker gzip -cdf -- "$file"
  done | awk -v since="$since" '
    /^(\{"time":")?[0-9][0-9][0-9][0-9]-[0-9][0-9]-[0-9][0-9][ T]/ { time = $0; sub(/^\{"time":"/, "", time); old = (substr(time, 1, 10) " " substr(time, 12, 8)) < since }
    !old' | tail -c "$((log_bytes + 1))"
else
  part unreadable "$log"
fi
part end

node=$1
. machines/broker/scripts/find-broker.sh
find_broker
section() { echo "$1 $(base64 -w0)"; }
echo "$runner" | section runner
echo "$pid" | section pid
awk '/^MemAvailable:/ { print $2 }' /proc/meminfo | section memory
for one in $other_pids; do readlink "/proc/$one/ns/pid"; done | grep -cxF "$(readlink /proc/self/ns/pid)" | section neighbours
user=
if [ -n "$service" ]; then
  user=$(systemctl show -p User --value "$service")
  systemctl show "$service" | section unit
  systemctl show-environment | section manager
  systemctl show -p EnvironmentFiles --value "$service" | sed 's/ (ignore_errors=.*//' |
    while read -r pattern; do (IFS=; for file in $pattern; do awk 1 "$file"; done); done | section files
fi
if [ -n "$pid" ]; then
  user=${user:-$(awk '/^Uid:/ { print $2 }' "/proc/$pid/status")}
  section environ <"/proc/$pid/environ"
  readlink "/proc/$pid/cwd" | section directory
  awk '/^Max open files/ { print "--nofile=" $4 ":" $5 }' "/proc/$pid/limits" | section limits
  find "/proc/$pid/fd" -lname '/*.log' -printf '%l\n' | section logs
fi
{
  awk '$1 < 1024' /proc/sys/net/ipv4/ip_unprivileged_port_start
  [ -z "$pid" ] || grep '^CapEff:.*[4-7c-f]..$' "/proc/$pid/status"
} | section ports
getent passwd "${user:-rabbitmq}" | section account

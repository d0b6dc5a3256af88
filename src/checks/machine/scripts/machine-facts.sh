# $1 is the node. Prints the facts for `doctor`, one per line.
node=$1
. machines/broker/scripts/locate-broker.sh
. machines/broker/scripts/cookie-in-use.sh
. checks/machine/scripts/descriptors.sh
. checks/machine/scripts/needrestart.sh
. checks/machine/scripts/own-name.sh
locate_broker
print_descriptors
print_own_name
print_needrestart "$service"
printf '%s\n' "User=$broker_user" "CookieFile=$cookie_file" "EnvironmentFile=$env_file" "LogDirectory=$log_dir"
[ ! -f "$cookie_file" ] || echo "CookieOwner=$(stat -L -c '%U %a' "$cookie_file")"
[ ! -f "$cookie_file" ] || echo "CookieChanged=$(stat -L -c %Z "$cookie_file")"
find_cookie
printf '%s\n' "CookieHash=$cookie_hash" "CookieSetting=$cookie_setting"
if [ -n "$archive" ]; then
  printf '%s\n' "Archive=$archive" "Version=$(archive_version)"
else
  dpkg-query -W -f 'Package=${db:Status-Status}\nVersion=${Version}\n' rabbitmq-server 2>/dev/null ||
    rpm -q --qf 'Version=%{VERSION}\n' rabbitmq-server 2>/dev/null
fi
command -v epmd >/dev/null || echo EpmdMissing=yes
ask_epmd
echo "EpmdState=$epmd_state"
printf '%s\n' "$epmd_names" | sed -n 's/^name \(.*\) at port \([0-9]*\)$/Epmd=\1 \2/p'
# The disk is unknown if the path has a variable that only the broker can expand.
case $data_dir in [!/]* | *'$'* | *'`'*) exit 0 ;; esac
while [ ! -d "$data_dir" ]; do data_dir=$(dirname -- "$data_dir"); done
df -Pk "$data_dir" 2>/dev/null | awk 'NR==2 { print "DiskFree=" $4; sub("%", "", $5); print "DiskPercent=" $5 }'
exit 0

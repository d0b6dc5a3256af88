home=$(getent passwd rabbitmq | cut -d: -f6)
cookie=${home:-/var/lib/rabbitmq}/.erlang.cookie
if [ -f "$cookie" ]; then
  echo "CookieOwner=$(stat -c '%U %a' "$cookie")"
  echo "CookieHash=$(sha256sum < "$cookie" | cut -d' ' -f1)"
fi
dpkg-query -W -f 'Package=${db:Status-Status}
Version=${Version}
' rabbitmq-server 2>/dev/null ||
  rpm -q --qf 'Version=%{VERSION}
' rabbitmq-server 2>/dev/null
epmd -names 2>/dev/null | sed -n 's/^name \(.*\) at port \([0-9]*\)$/Epmd=\1 \2/p'
data=${home:-/var/lib/rabbitmq}/mnesia
[ -d "$data" ] || data=${home:-/var/lib/rabbitmq}
df -Pk "$data" 2>/dev/null | awk 'NR==2 { print "DiskFree=" $4; sub("%", "", $5); print "DiskPercent=" $5 }'
exit 0

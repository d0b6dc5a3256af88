# $1 is the node name before the @; pairs of host and port follow. Tests ports with bash, because other tools may be
# missing.
name=$1; shift
for file in ~rabbitmq/.erlang.cookie /var/lib/rabbitmq/.erlang.cookie; do
  [ -r "$file" ] && { echo "cookie $(sha256sum < "$file" | cut -d' ' -f1)"; break; }
done
echo "plugins $(tr -d '\n' < /etc/rabbitmq/enabled_plugins 2>/dev/null)"
echo "port $(epmd -names 2>/dev/null | sed -n "s/^name $name at port //p")"
while [ $# -gt 1 ]; do
  if getent ahosts "$1" >/dev/null; then
    for port in 4369 "$2"; do
      command -v bash >/dev/null && { timeout 5 bash -c 'exec 3<>"/dev/tcp/$1/$2"' bash "$1" "$port" 2>/dev/null || echo "closed $1:$port"; }
    done
  else
    echo "unknown $1"
  fi
  shift 2
done
exit 0

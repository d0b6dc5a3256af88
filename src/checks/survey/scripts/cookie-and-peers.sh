# $1 is the node; pairs of host and port follow. Tests ports with bash, because other tools may be
# missing.
node=$1; shift
. machines/broker/scripts/locate-broker.sh
. machines/broker/scripts/cookie-in-use.sh
locate_own_broker
find_cookie
printf '%s\n' "cookie $cookie_hash" "cookie-setting $cookie_setting"
[ -z "$cookie_setting" ] || [ ! -r "$cookie_file" ] || echo "cookie-file $(print_cookie | sha256sum | cut -d' ' -f1)"
echo "plugins $(tr -d '\n' 2>/dev/null <"$plugins_file")"
echo "port $(epmd -names 2>/dev/null | sed -n "s/^name $head at port //p")"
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

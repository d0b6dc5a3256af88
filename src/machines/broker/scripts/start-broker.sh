# $1 is the node. Exits when its broker is up or has failed. Unmasks the service, which a package installation masks
# until the next reboot.
node=$1
. machines/broker/scripts/find-broker.sh
. machines/broker/scripts/record-broker.sh
cannot() { echo "$*" >&2; exit 69; }

# systemd would end a long boot at TimeoutStartSec and begin it again, for ever. The caller has a time limit of its own.
lift_start_limit() {
  lifted=/run/systemd/system/$service.d/zz-rabbitctl-start.conf
  trap 'rm -f "$lifted"; rmdir "${lifted%/*}" 2>/dev/null; systemctl daemon-reload' EXIT
  trap 'exit 143' HUP INT TERM
  mkdir -p "${lifted%/*}" && printf '[Service]\nTimeoutStartSec=infinity\n' >"$lifted"
}

find_broker
case $runner in
  systemd)
    [ -z "$no_root" ] || cannot "only root can start $service"
    lift_start_limit
    systemctl unmask --runtime "$service" && systemctl daemon-reload && systemctl reset-failed "$service"
    systemctl start "$service"; exit ;;
  container) [ -n "$pid" ] && exit 0; cannot "$node is the main process of a container: start the container instead" ;;
  '') cannot "this machine has no service for $node, and its start command is unknown" ;;
esac
[ -z "$pid" ] || exit 0
program=$(sed -n "s/^exec '\([^']*\)'.*/\1/p" "$record" | tail -1)
package=$(sed -n "s,^export ERL_LIBS='\(/usr/lib/rabbitmq/lib/[^/]*\)/.*,\1,p" "$record")
set --
# An upgrade removes the recorded paths. The package's script then builds a new command line from the environment.
if [ -n "$package" ] && ! { [ -x "$program" ] && [ -e "$package/sbin/rabbitmq-server" ]; }; then
  program=/usr/lib/rabbitmq/bin/rabbitmq-server
  # shellcheck disable=SC2046 # one word for each option
  set -- env $(sed -n '/^export PATH=/d; s,^export \([A-Za-z0-9_]*\)=.*/\(rabbitmq_server\|erts\)-[0-9].*,-u \1,p' "$record")
fi
[ -x "$program" ] || cannot "$node was started with $program, which no longer exists: start the node manually once"
# Only root can raise the hard limit.
files=$(sed -n 's/^ulimit -Sn \([0-9]*\) .*/\1/p' "$record" | tail -1)
# shellcheck disable=SC3045 # dash, bash and BusyBox have -H
[ "${files:-0}" -le "$(ulimit -Hn)" ] || ulimit -Hn "$files"
# Use a separate scope, so that the broker outlives the connection and the job that starts it.
apart=; [ -n "$no_root" ] || [ ! -d /run/systemd/system ] || apart='systemd-run --quiet --collect --scope'
# shellcheck disable=SC2046 # as_owner prints several words
RABBITCTL_NO_ROOT= $apart setsid $(as_owner) sh -s -- "$@" ${1:+"$program"} <"$record" >"$record.output" 2>&1 &
for _ in 1 2 3 4 5 6 7 8 9 10; do find_broker; [ -z "$pid" ] || break; sleep 0.5; done
while [ -n "$pid" ] && lives; do
  in_broker_env "$@" rabbitmqctl -n "$node" await_startup --timeout 30 >/dev/null 2>&1 && exit 0
  sleep 1
done
tail -n 40 "$record.output" >&2
exit 1

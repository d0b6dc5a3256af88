# $1 is the node. Exits when its broker has stopped, or prints why it cannot be stopped.
node=$1
. machines/broker/scripts/find-broker.sh
. machines/broker/scripts/record-broker.sh
cannot() { echo "$*" >&2; exit 69; }

find_broker
case $runner in
  systemd)
    [ -z "$no_root" ] || cannot "only root can stop $service"
    rm -f -- "$record"
    [ -z "$pid" ] || { mkdir -p -m 700 "$records" && echo "$service" >"$record.service"; }
    exec systemctl stop "$service" ;;
  container) cannot "$node is the main process of a container: stop the container instead" ;;
  '') cannot "this machine has no broker or service for $node" ;;
esac
[ -n "$pid" ] || exit 0
write_record || { lives || exit 0; cannot "cannot save the start command of $node in $records"; }
in_broker_env rabbitmqctl -n "$node" stop || exit
while lives; do sleep 0.2; done

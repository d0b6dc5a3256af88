# Sets stop_record, and keeper to the user who writes it. The record lies in the home of the user rabbitmq. A machine
# without that home, and a login that cannot write there, use rabbitctl's own directory.
stop_record=/var/lib/rabbitmq/rabbitctl-stop.json keeper=rabbitmq
if [ -n "$RABBITCTL_NO_ROOT" ]; then
  [ -w /var/lib/rabbitmq ] || stop_record=$HOME/.local/state/rabbitctl/rabbitctl-stop.json
elif [ ! -d /var/lib/rabbitmq ] || ! id rabbitmq >/dev/null 2>&1; then
  stop_record=/var/lib/rabbitctl/rabbitctl-stop.json keeper=root
fi

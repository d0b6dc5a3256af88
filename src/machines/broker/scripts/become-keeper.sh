# `become_keeper PROGRAM…` execs a program as the user who writes into the broker's directories (locate-broker.sh).
. ssh/scripts/become-rabbitmq.sh
become_keeper() {
  [ -z "$RABBITCTL_NO_ROOT" ] && [ "${keeper:=rabbitmq}" != root ] || exec "$@"
  [ "$keeper" = rabbitmq ] || exec runuser -u "$keeper" -- "$@"
  become_rabbitmq "$@"
}

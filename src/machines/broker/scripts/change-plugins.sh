# Runs `rabbitmq-plugins enable`, `disable` or `set`, which replace the file enabled_plugins. RabbitMQ's own packages
# give its directory to root, and their wrapper runs this tool as root. So does this script, if rabbitmq cannot write
# there and sudo allows it. Otherwise rabbitmq tries: an ACL or the service's environment may let it succeed.
. machines/broker/scripts/find-tool.sh
file=$(sed -n 's/^[^#]*ENABLED_PLUGINS_FILE=[^/$]*//p' $conf 2>/dev/null | tail -n 1)
closed=$(find -H "$(dirname "${file:-$conf}")" -prune ! -user rabbitmq ! -perm -002 ! \( -group rabbitmq -perm -020 \) 2>/dev/null)
if [ -n "$closed" ] && [ "$mode" = sudo ] && { [ "$(id -u)" = 0 ] || { sudo -n -l -- sh && sudo -n -- sh -c :; }; } </dev/null >/dev/null 2>&1; then
  [ -z "$check" ] || exit 0
  # Root uses the broker's cookie, and leaves a file that the broker can read. Erlang creates a missing cookie, so
  # rabbitmq then runs the tool first: the broker could not read a cookie of root.
  set -- sh -c 'HOME=~rabbitmq; export HOME; umask 022
    [ -e "$HOME/.erlang.cookie" ] || su -s /bin/sh -c "$1 list" rabbitmq </dev/null >/dev/null 2>&1
    [ -e "$HOME/.erlang.cookie" ] || HOME=~root
    exec "$@"' sh "$path" ${plugins:+--plugins-dir "$plugins"} "$@"
  [ "$(id -u)" = 0 ] && exec "$@"
  sudo_prints && sudo_marked root "$@"
  prepare_sudo root
  exec_sudo -- "$@"
fi
. machines/broker/scripts/start-tool.sh

# Shell function for root scripts that execs a command as rabbitmq. Call it in a subshell if the script must continue.
become_rabbitmq() {
  [ "$(id -un)" = rabbitmq ] && exec "$@"
  HOME=~rabbitmq; export HOME
  command -v runuser >/dev/null 2>&1 && exec runuser -u rabbitmq -- "$@"
  # The setpriv of BusyBox cannot change the user.
  case $(setpriv --help 2>&1 </dev/null) in *--reuid*) exec setpriv --reuid=rabbitmq --regid=rabbitmq --init-groups -- "$@" ;; esac
  exec su -s /bin/sh -c 'exec "$0" "$@"' -- rabbitmq "$@"
}

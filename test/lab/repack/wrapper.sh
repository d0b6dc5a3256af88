#!/bin/sh
# rabbitmq-plugins runs as root, because it writes to /etc/rabbitmq. The other tools run as rabbitmq.
tool=${0##*/}
export HOME=/var/lib/rabbitmq
cd "$HOME" || cd /
case $(id -un):$tool in
  rabbitmq:rabbitmq-plugins) ;;
  root:rabbitmq-plugins | rabbitmq:*) exec "/usr/lib/rabbitmq/bin/$tool" "$@" ;;
  root:*) exec /sbin/runuser -u rabbitmq -- "/usr/lib/rabbitmq/bin/$tool" "$@" ;;
esac
echo "$(id -un) may not run $tool" >&2
exit 1

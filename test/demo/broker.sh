#!/bin/sh
# broker install NODE VERSION | start NODE | stop NODE | version NODE | down
# Controls the demo's brokers. $HOME is the demo's directory, with versions/VERSION and nodes/NODE.
set -eu

# A zombie still answers kill -0, and some containers never reap one. Slim ones have no ps.
is_running() {
  [ -s "$1" ] && kill -0 "$(cat "$1")" 2>/dev/null && ! grep -qs '^State:.Z' "/proc/$(cat "$1")/status"
}

# An empty pid file stands for a broker that has not written its pid yet. Waits up to $2 seconds.
await_pid() {
  left=$(($2 * 5))
  while [ -e "$1" ] && [ ! -s "$1" ] && [ $((left -= 1)) -gt 0 ]; do sleep 0.2; done
}

stop() {
  ! is_running "$1" || kill "$(cat "$1")"
  while is_running "$1"; do sleep 0.2; done
  rm -f "$1"
}

if [ "$1" = down ]; then
  trap '' INT HUP
  # The data is deleted, so the brokers need no clean stop.
  for file in "$HOME"/nodes/*/pid "$HOME/epmd.pid"; do
    await_pid "$file" 60
    ! is_running "$file" || kill -9 "$(cat "$file")"
    stop "$file" 2>/dev/null || true
  done
  exec rm -rf "$HOME"
fi

node=$HOME/nodes/$2
export RABBITMQ_NODENAME="$2" RABBITMQ_CONF_ENV_FILE="$node/rabbitmq-env.conf"
PATH=$node/installed/rabbitmq/sbin:$node/installed/erlang:$PATH
unset RABBITMQ_HOME

case $1 in
install)
  test -d "$HOME/versions/$3"
  ln -sfn "$HOME/versions/$3" "$node/installed"
  ;;
start)
  if ! is_running "$node/pid"; then
    (trap '' INT HUP && : >"$node/pid" && rabbitmq-server -detached)
  fi
  # `rabbitmqctl wait` needs ps.
  await_pid "$node/pid" 300
  until rabbitmqctl -q await_startup --timeout 300; do is_running "$node/pid"; done
  ;;
stop) stop "$node/pid" ;;
version) basename "$(readlink "$node/installed")" ;;
esac

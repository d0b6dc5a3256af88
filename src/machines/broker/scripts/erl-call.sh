# Lets node $1 evaluate stdin, through the erl_call of the broker's own Erlang. The node has $2 seconds for a first answer.
# $3 is the environment file of an unpacked archive. erl_call reads the cookie file itself.
# A node logs a failed handshake, so nothing connects unless all brokers of this user have the usual distribution: plain
# TCP over IPv4, the usual epmd, and the cookie of this home directory.
node=$1 program=
for pid in $(pgrep -u "$(id -u)" '^beam'); do
  # The words may contain a cookie, so only builtins read them.
  words=$(tr '\0' ' ' 2>/dev/null <"/proc/$pid/cmdline")
  case $words in *' -s rabbit boot '*) ;; *) continue ;; esac
  case $words in *' -proto_dist '* | *' -setcookie '* | *epmd_port* | *epmd_module* | *' -no_epmd '*) exit 1 ;; esac
  case $words in *" -home $HOME "*) ;; *) exit 1 ;; esac
  grep -qE 'ERLANG_COOKIE=|CONF_ENV_FILE=|ERL_EPMD_PORT=' "/proc/$pid/environ"
  [ $? = 1 ] || exit 1
  program=${words%% *}; program=${program%/*}/erl_call
done
[ -n "$program" ] || { echo rabbitctl-no-broker >&2; exit 1; }
! grep -qs '^[^#]*ERLANG_COOKIE=' /etc/rabbitmq/rabbitmq-env.conf "$3" || exit 1
# Erlang refuses a cookie that others can read. erl_call would accept it, and hide that the next boot fails.
case $(ls -lL "$HOME/.erlang.cookie") in -r??------*) ;; *) exit 1 ;; esac
case ${node#*@} in *.*) names=-name ;; *) names=-sname ;; esac
# With -R (Erlang 23) the node names its client and reuses the names, so its atom table does not grow.
# erl_call would wait forever for a node that hangs, and accepts a node with another host name.
case $(timeout "$2" "$program" -R $names "$node" -a 'erlang node' </dev/null) in "$node" | "'$node'") ;; *) exit 1 ;; esac
echo rabbitctl-sending >&2
exec "$program" -R $names "$node" -e

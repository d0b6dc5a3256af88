# Prints where a node tool gets its Erlang cookie: a file, or the name of a variable. It runs as the login user, with the
# arguments of find-tool.sh.
# shellcheck disable=SC2034 # only the start of a tool needs the other results
. machines/broker/scripts/find-tool.sh
home=$HOME
[ "$mode" = plain ] || [ "$(id -un)" = rabbitmq ] || home=~rabbitmq
if [ -n "$RABBITMQ_ERLANG_COOKIE" ]; then echo RABBITMQ_ERLANG_COOKIE
elif [ ! -e "$home/.erlang.cookie" ] && [ -e "$home/.config/erlang/.erlang.cookie" ]; then echo "$home/.config/erlang/.erlang.cookie"
else echo "$home/.erlang.cookie"
fi

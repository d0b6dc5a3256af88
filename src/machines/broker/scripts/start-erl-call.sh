# Runs the script $5 (erl-call.sh) as the user who would run the node tool. $1 is `sudo` or `plain`, $2 names the call in
# messages, and $3 and $4 go to that script. Any exit before it leaves the question to the node tool.
# shellcheck disable=SC2034 # find-tool.sh also sets what only the node tool needs
node_name=$3 seconds=$4 inner=$5
set -- "$1" rabbitmqctl
. machines/broker/scripts/find-tool.sh
. ssh/scripts/become-rabbitmq.sh
set -- sh -c "$inner" rabbitctl "$node_name" "$seconds" "${path%/*}/../etc/rabbitmq/rabbitmq-env.conf"
[ "$mode" = plain ] || [ "$(id -un)" = rabbitmq ] && exec "$@"
[ "$(id -u)" != 0 ] || become_rabbitmq "$@"
# sudo logs and mails a refused command, and one that needs a password. So only its list is asked, where the last rule wins.
rules=$(sudo -n -l </dev/null 2>/dev/null) || exit
case $rules in *noexec* | *[!!]requiretty* | *intercept*) exit 1 ;; esac
printf '%s\n' "$rules" | tail -1 | grep -qE '^ *\((ALL|rabbitmq)( : [A-Za-z]+)?\) (SETENV: )?NOPASSWD: (SETENV: )?ALL$' || exit
exec sudo -n -u rabbitmq -- "$@"

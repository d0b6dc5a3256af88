import { findBroker, recordDirectory } from './broker-scripts.js';

/**
 * Records how to restart a broker that is not a service: a shell script with the environment, directory, open-file limit
 * and arguments of its process. Given arguments, the script runs them instead, so that node tools find the broker's cookie.
 */
const recordBroker = `
quoted() { sed -z "s/'/'\\\\\\\\''/g; s/^/'/; s/\\$/'/" | tr '\\0' ' '; }

lives() { grep -qs '^State:[^ZX]*$' "/proc/$pid/status"; }

# Reads the arguments last, and so fails if the process has exited. Skips functions and read-only variables, which a shell cannot export.
write_record() {
  mkdir -p -m 700 ${recordDirectory} && (
    umask 077
    {
      output=$(readlink "/proc/$pid/fd/1")
      echo "# How $node was started, by: $(stat -c %U "/proc/$pid")"
      sed -nz "/^SUDO_/d; /^\\(UID\\|EUID\\|PPID\\|SHELLOPTS\\|BASHOPTS\\)=/d; s/'/'\\\\\\\\''/g; s/^\\([A-Za-z_][A-Za-z0-9_]*\\)=\\(.*\\)\\$/export \\1='\\2'/p" "/proc/$pid/environ" | tr '\\0' '\\n'
      printf 'cd %s\\n' "$(readlink -n "/proc/$pid/cwd" | quoted)"
      awk '/^Max open files/ { print "ulimit -Sn " $4 " 2>/dev/null || ulimit -Sn $(ulimit -Hn)" }' "/proc/$pid/limits"
      echo '[ $# = 0 ] || { PATH=\${ERL_LIBS%%:*}/../sbin:/usr/lib/rabbitmq/bin:$PATH; exec "$@"; }'
      case $output in
        "$record"* | /dev/* | *' (deleted)') ;;
        /*) file=$(printf %s "$output" | quoted); printf '[ ! -w %s ] || exec >>%s 2>&1\\n' "$file" "$file" ;;
      esac
      words=$(quoted <"/proc/$pid/cmdline") && [ -n "$words" ] && printf 'exec %s\\n' "$words"
    } >"$record.new"
  ) && mv -f "$record.new" "$record" && rm -f "$record.service"
}

# Prints the prefix that runs a command as the broker's user.
as_owner() {
  owner=$(sed -n '1s/.* by: //p' "$record")
  [ "$owner" = "$(id -un)" ] && return
  if command -v runuser >/dev/null 2>&1; then echo "runuser -u $owner --"
  else echo "setpriv --reuid=$owner --regid=$(id -g "$owner") --init-groups"; fi
}

in_broker_env() { $(as_owner) sh -s -- "$@" <"$record"; }
`;

const failFunction = `
cannot() { echo "$*" >&2; exit 69; }
`;

/** $1 is the node. Exits when its broker has stopped, or prints why it cannot be stopped. */
export const stopScript = `
node=$1
${findBroker}${recordBroker}${failFunction}
find_broker
case $runner in
  systemd)
    rm -f -- "$record"
    [ -z "$pid" ] || { mkdir -p -m 700 ${recordDirectory} && echo "$service" >"$record.service"; }
    exec systemctl stop "$service" ;;
  container) cannot "$node is the main process of a container: stop the container instead" ;;
  '') cannot "this machine has no broker or service for $node" ;;
esac
[ -n "$pid" ] || exit 0
write_record || { lives || exit 0; cannot "cannot save the start command of $node in ${recordDirectory}"; }
in_broker_env rabbitmqctl -n "$node" stop || exit
while lives; do sleep 0.2; done
`;

/**
 * $1 is the node. Exits when its broker is up or has failed. Unmasks the service, which a package installation masks
 * until the next reboot.
 */
export const startScript = `
node=$1
${findBroker}${recordBroker}${failFunction}
find_broker
case $runner in
  systemd) systemctl unmask --runtime "$service" && systemctl daemon-reload && systemctl reset-failed "$service"; exec systemctl start "$service" ;;
  container) [ -n "$pid" ] && exit 0; cannot "$node is the main process of a container: start the container instead" ;;
  '') cannot "this machine has no service for $node, and its start command is unknown" ;;
esac
[ -z "$pid" ] || exit 0
program=$(sed -n "s/^exec '\\([^']*\\)'.*/\\1/p" "$record" | tail -1)
package=$(sed -n "s,^export ERL_LIBS='\\(/usr/lib/rabbitmq/lib/[^/]*\\)/.*,\\1,p" "$record")
set --
# An upgrade removes the recorded paths. The package's script then builds a new command line from the environment.
if [ -n "$package" ] && ! { [ -x "$program" ] && [ -e "$package/sbin/rabbitmq-server" ]; }; then
  program=/usr/lib/rabbitmq/bin/rabbitmq-server
  set -- env $(sed -n '/^export PATH=/d; s,^export \\([A-Za-z0-9_]*\\)=.*/\\(rabbitmq_server\\|erts\\)-[0-9].*,-u \\1,p' "$record")
fi
[ -x "$program" ] || cannot "$node was started with $program, which no longer exists: start the node manually once"
# Only root can raise the hard limit.
files=$(sed -n 's/^ulimit -Sn \\([0-9]*\\) .*/\\1/p' "$record" | tail -1)
[ "\${files:-0}" -le "$(ulimit -Hn)" ] || ulimit -Hn "$files"
# Use a separate scope, so that the broker outlives the connection and the job that starts it.
apart=; [ ! -d /run/systemd/system ] || apart='systemd-run --quiet --collect --scope'
$apart setsid $(as_owner) sh -s -- "$@" \${1:+"$program"} <"$record" >"$record.output" 2>&1 &
for wait in 1 2 3 4 5 6 7 8 9 10; do find_broker; [ -z "$pid" ] || break; sleep 0.5; done
while [ -n "$pid" ] && lives; do
  in_broker_env "$@" rabbitmqctl -n "$node" await_startup --timeout 30 >/dev/null 2>&1 && exit 0
  sleep 1
done
tail -n 40 "$record.output" >&2
exit 1
`;

# Finds a node tool, and sets path, mode, plugins and check. $1 is `sudo` or `plain`, $2 the tool, and the rest its
# arguments, which are never re-split. With `check sudo` or `check plain` as $1, the script only tests whether the tool
# can start.
mode=$1 tool=$2; shift 2
check=; [ "$mode" = "${mode#check }" ] || check=1; mode=${mode#check }
cannot() { echo "rabbitctl-cannot: $*" >&2; exit 69; }
# Links to rabbitctl with a tool's name are skipped to avoid endless recursion. If a wrapper starts rabbitctl anyway,
# it sees RABBITCTL_ASKS and refuses to run (cli/main.ts).
is_rabbitctl() {
  real=$(readlink -f "$1")
  [ "$real" = "${RABBITCTL_PROGRAM:-none}" ] && return
  case $real in */rabbitctl | */rabbitctl/bin/run.js) return ;; esac
  return 1
}
# The working directory must be readable by rabbitmq.
cd / || exit
RABBITCTL_ASKS=1; export RABBITCTL_ASKS
# LANG is set before sudo, which keeps it. rabbitctl parses sudo's messages, so they must be in English.
unset LC_ALL LC_MESSAGES LANGUAGE SUDO_COMMAND
LANG=C.UTF-8; export LANG
# The tool is called directly, because Debian's wrappers in /usr/sbin expand arguments a second time.
path=/usr/lib/rabbitmq/bin/$tool packaged=1
# RABBITMQ_HOME names the login user's own installation, unless it points into the package. Its tools need no sudo.
case $RABBITMQ_HOME in /usr/lib/rabbitmq*) own= ;; *) own=${RABBITMQ_HOME:+$RABBITMQ_HOME/sbin/$tool} ;; esac
if [ -x "$own" ] && ! is_rabbitctl "$own"; then
  path=$own mode=plain packaged=
elif [ ! -x "$path" ] || is_rabbitctl "$path"; then
  PATH=$PATH:/usr/local/sbin:/usr/local/bin:/opt/rabbitmq/sbin:/opt/homebrew/sbin:/usr/local/opt/rabbitmq/sbin; export PATH
  [ -d /usr/lib/rabbitmq/bin ] && cannot tool-missing
  IFS=: path=; set -f
  for place in $PATH; do
    [ -f "$place/$tool" ] && [ -x "$place/$tool" ] && ! is_rabbitctl "$place/$tool" && path=$place/$tool && break
  done
  unset IFS; set +f
  [ -n "$path" ] || cannot rabbitmq-missing
  mode=plain packaged=
fi
# Since 4.0, Debian's tools look for plugins in the wrong directory. Its wrapper fixes only rabbitmq-plugins, so the
# others lack plugin commands. All tools get `--plugins-dir`, which sudo lets through. Like the broker's default, it
# includes the directory of community plugins. A path in rabbitmq-env.conf wins.
plugins=; [ -z "$packaged" ] || plugins=$(readlink -f "$(dirname "$(readlink -f "$path")")/../plugins")
conf=/etc/rabbitmq/rabbitmq-env.conf node= long=
[ -z "$PLUGINS_DIR" ] && [ -d "$plugins" ] && ! grep -qs '^[^#]*PLUGINS_DIR=' $conf || plugins=
[ -z "$plugins" ] || [ -z "$(ls /usr/lib/rabbitmq/plugins 2>/dev/null)" ] || plugins=/usr/lib/rabbitmq/plugins:$plugins

import { becomeRabbitmq } from './sudo.js';
import { plainSudo } from './sudo-scripts.js';

/** Prefix of the script's stderr message if the tool cannot start. The exit code is then `startFailureCode`. */
export const startFailurePrefix = 'rabbitctl-cannot:';
export const startFailureCode = 69;

/**
 * Runs a node tool as the user rabbitmq. $1 is `sudo` or `plain`, $2 the tool, and the rest its arguments, which are
 * never re-split.
 * - With `check sudo` or `check plain` as $1, it only tests whether the tool can start. A terminal has no separate
 * stderr, so this is the only way to tell sudo's messages from the tool's. If sudo needs a password for some commands
 * or does not list its permissions, only a short run of the tool is conclusive.
 * - With `terminal sudo` or `terminal plain`, it adds nothing to stdout, because no filter reads a terminal.
 * - It calls the tool directly, because Debian's wrappers in /usr/sbin expand arguments a second time.
 * - RABBITMQ_HOME names the login user's own installation, unless it points into the package. Its tools need no sudo.
 * - The working directory must be readable by rabbitmq.
 * - LANG is set before sudo, which keeps it. rabbitctl parses sudo's messages, so they must be in English.
 * - Since 4.0, Debian's tools look for plugins in the wrong directory. Its wrapper fixes only rabbitmq-plugins, so the
 * others lack plugin commands. The script gives all tools `--plugins-dir`, which sudo lets through.
 * Like the broker's default, it includes the directory of community plugins. A path in rabbitmq-env.conf wins.
 * - sudo copies the arguments to SUDO_COMMAND, and the 3.8 tools crash on a variable with a character beyond Latin-1.
 * For such arguments, `env` removes the variable, provided that sudo allows both the tool and `env`.
 * - Links to rabbitctl with a tool's name are skipped to avoid endless recursion. If a wrapper starts rabbitctl anyway,
 * it sees RABBITCTL_ASKS and refuses to run (main.ts).
 */
const scriptWith = (prepare: string): string => `${becomeRabbitmq}${plainSudo}
mode=$1 tool=$2; shift 2
check=; [ "$mode" = "\${mode#check }" ] || check=1; mode=\${mode#check }
[ "$mode" = "\${mode#terminal }" ] || unfiltered=1; mode=\${mode#terminal }
cannot() { echo "${startFailurePrefix} $*" >&2; exit ${startFailureCode}; }
start() { [ -z "$check" ] || exit 0; exec "$@"; }
is_rabbitctl() {
  real=$(readlink -f "$1")
  [ "$real" = "\${RABBITCTL_PROGRAM:-none}" ] && return
  case $real in */rabbitctl | */rabbitctl/bin/run.js) return ;; esac
  return 1
}
cd / || exit
RABBITCTL_ASKS=1; export RABBITCTL_ASKS
unset LC_ALL LC_MESSAGES LANGUAGE SUDO_COMMAND
LANG=C.UTF-8; export LANG
path=/usr/lib/rabbitmq/bin/$tool packaged=1
case $RABBITMQ_HOME in /usr/lib/rabbitmq*) own= ;; *) own=\${RABBITMQ_HOME:+$RABBITMQ_HOME/sbin/$tool} ;; esac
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
plugins=; [ -z "$packaged" ] || plugins=$(readlink -f "$(dirname "$(readlink -f "$path")")/../plugins")
conf=/etc/rabbitmq/rabbitmq-env.conf node= long=
[ -z "$PLUGINS_DIR" ] && [ -d "$plugins" ] && ! grep -qs '^[^#]*PLUGINS_DIR=' $conf || plugins=
[ -z "$plugins" ] || [ -z "$(ls /usr/lib/rabbitmq/plugins 2>/dev/null)" ] || plugins=/usr/lib/rabbitmq/plugins:$plugins
${prepare}
[ -z "$plugins" ] || set -- --plugins-dir "$plugins" "$@"
[ "$mode" = plain ] || [ "$(id -un)" = rabbitmq ] && start "$path" "$@"
if [ "$(id -u)" = 0 ]; then
  [ -z "$check" ] || exit 0
  become_rabbitmq "$path" "$@"
fi
command -v sudo >/dev/null 2>&1 || cannot sudo-missing
if [ -n "$check" ]; then
  { sudo -n -v && sudo -n -l -u rabbitmq -- "$path" "$@"; } >/dev/null 2>&1 && exit 0
  exec sudo -n -u rabbitmq -- "$path" --version
fi
sudo_prints -u rabbitmq && sudo_marked rabbitmq env -u SUDO_COMMAND \${long:+RABBITMQ_USE_LONGNAME=true} \${node:+"RABBITMQ_NODENAME=$node"} "$path" "$@"
prepare_sudo rabbitmq "$path"
[ -z "$long$node" ] || exec_sudo -u rabbitmq \${long:+RABBITMQ_USE_LONGNAME=true} \${node:+"RABBITMQ_NODENAME=$node"} "$path" "$@"
if printf %s "$*" | LC_ALL=C grep -q "$(printf '[\\304-\\364]')" && readlink -f "$path" | grep -q 'rabbitmq_server-3\\.'; then
  { sudo -n -l -u rabbitmq -- "$path" "$@" && sudo -n -l -u rabbitmq -- env && sudo -n -u rabbitmq -- env true; } </dev/null >/dev/null 2>&1 &&
    exec_sudo -u rabbitmq -- env -u SUDO_COMMAND "$path" "$@"
fi
exec_sudo -u rabbitmq -- "$path" "$@"
`;

/**
 * The script for all commands that do not change plugins.
 * Since 4.0, add_user and similar commands read stdin only if they have no options. The node name and long names then
 * come from the tool's defaults or from variables, which sudo passes only with SETENV.
 */
export const toolScript = scriptWith(`
first=; [ "$1" != --longnames ] || { first=$1; shift; }
if [ "$tool$1" = rabbitmqctl--node ] && grep -q maybe_noinput "$path"; then
  case $3:$#:$4 in
  add_user:4:* | add_user:5:--pre-hashed-password | change_password:4:* | authenticate_user:4:* | eval:3: | hash_password:3: | import_definitions:3:)
    node=$2 long=$first first=; shift 2 ;;
  add_user:*:-*) cannot no-password-beside-options ;;
  esac
fi
set -- $first "$@"
[ -z "$node" ] || plugins=
if [ -n "$node" ] && [ -n "$packaged" ]; then
  host=$(hostname -s)
  [ -n "$long" ] && grep -qs '^[^#]*USE_LONGNAME=.*true' $conf && long= host=$(hostname -f 2>/dev/null)
  grep -qsx "[^#]*NODENAME=[\\"']*$node[\\"']*" $conf && node=
  [ "$node" = "rabbit@$host" ] && ! grep -qs '^[^#]*NODENAME=' $conf && node=
fi
[ -z "$node" ] || { RABBITMQ_NODENAME=$node; export RABBITMQ_NODENAME; }
[ -z "$long" ] || { RABBITMQ_USE_LONGNAME=true; export RABBITMQ_USE_LONGNAME; }`);

/**
 * Runs rabbitmq-plugins as root with the broker's cookie, and leaves a file that the broker can read. Erlang creates a
 * missing cookie, so rabbitmq then runs the tool first: the broker could not read a cookie of root.
 */
const pluginsAsRoot = `HOME=~rabbitmq; export HOME; umask 022
[ -e "$HOME/.erlang.cookie" ] || su -s /bin/sh -c "$1 list" rabbitmq </dev/null >/dev/null 2>&1
[ -e "$HOME/.erlang.cookie" ] || HOME=~root
exec "$@"`;

/**
 * The script for `rabbitmq-plugins enable`, `disable` and `set`, which replace the file enabled_plugins. RabbitMQ's own
 * packages give its directory to root, and their wrapper runs this tool as root. So does this script, if rabbitmq cannot
 * write there and sudo allows it. Otherwise rabbitmq tries: an ACL or the service's environment may let it succeed.
 */
export const pluginChangeScript = scriptWith(`
file=$(sed -n 's/^[^#]*ENABLED_PLUGINS_FILE=[^/$]*//p' $conf 2>/dev/null | tail -n 1)
closed=$(find -H "$(dirname "\${file:-$conf}")" -prune ! -user rabbitmq ! -perm -002 ! \\( -group rabbitmq -perm -020 \\) 2>/dev/null)
if [ -n "$closed" ] && [ "$mode" = sudo ] && { [ "$(id -u)" = 0 ] || { sudo -n -l -- sh && sudo -n -- sh -c :; }; } </dev/null >/dev/null 2>&1; then
  [ -z "$check" ] || exit 0
  set -- sh -c '${pluginsAsRoot}' sh "$path" \${plugins:+--plugins-dir "$plugins"} "$@"
  [ "$(id -u)" = 0 ] && exec "$@"
  sudo_prints && sudo_marked root "$@"
  prepare_sudo root
  exec_sudo -- "$@"
fi`);

/** Matches a message from sudo or `toolScript`, never from the tool. */
export const startErrorPattern = new RegExp(
  `^(${startFailurePrefix}|sudo: |sudo-rs: |Sorry, user |\\S+ is not (in the sudoers file|allowed to run sudo))`,
);

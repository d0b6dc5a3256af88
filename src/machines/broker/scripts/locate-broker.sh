# Shell functions that find a node's broker and its files, in the layout of the packages or of an unpacked archive.
. machines/broker/scripts/epmd.sh
. machines/broker/scripts/find-broker.sh

# Sets the results of find_broker, and:
# - archive: the directory of the installation, unless it is a package
# - broker_user, and keeper: the user who writes into the broker's directories
# - cookie_file, conf_dir, env_file, plugins_file, log_dir, data_base and data_dir
# - own_marks: the directory of the restore markers, unless they are in that of the packages
# - is_own: the script has no root, but the login user owns the broker
# Without root, it ends the script with sudo's refusal if the broker may belong to another user.
# shellcheck disable=SC2034 # the callers read the results
locate_broker() {
  find_broker
  found_service=$service
  service=${service:-$(imitated_service)}
  read_environment
  service=$found_service
  archive=${installation%/}
  case $archive in /usr/lib*/rabbitmq*) archive= ;; esac
  [ -f "$archive/sbin/rabbitmq-defaults" ] || archive=
  prefix=$(variable SYS_PREFIX)
  [ -n "$prefix" ] || ! grep -qs '^SYS_PREFIX=.*RABBITMQ_HOME' "$archive/sbin/rabbitmq-defaults" || prefix=$archive
  keeper=rabbitmq
  [ -z "$archive$no_root" ] || keeper=$broker_user
  broker_home=$(variable HOME)
  [ -n "$broker_home" ] || broker_home=$(getent passwd "$broker_user" | cut -d: -f6)
  cookie_file=${broker_home:-/var/lib/rabbitmq}/.erlang.cookie
  [ -e "$cookie_file" ] || [ ! -e "$broker_home/.config/erlang/.erlang.cookie" ] || cookie_file=$broker_home/.config/erlang/.erlang.cookie
  conf_dir=$prefix/etc/rabbitmq env_file=$(variable RABBITMQ_CONF_ENV_FILE)
  env_file=${env_file:-$conf_dir/rabbitmq-env.conf}
  plugins_file=$(path_in_settings ENABLED_PLUGINS_FILE "$conf_dir/enabled_plugins")
  case $(path_in_settings CONFIG_FILE '') in /etc/rabbitmq/*) conf_dir=/etc/rabbitmq ;; esac
  log_dir=$(path_in_settings LOG_BASE "$prefix/var/log/rabbitmq")
  data_base=$(path_in_settings MNESIA_BASE "$prefix/var/lib/rabbitmq/mnesia")
  data_dir=$(path_in_settings MNESIA_DIR "$data_base/$node")
  own_marks=$data_base
  [ "$keeper" != rabbitmq ] || [ ! -w /var/lib/rabbitmq ] || own_marks=
  export cookie_file own_marks
  epmd_port=$(variable ERL_EPMD_PORT)
  [ -z "$epmd_port" ] || export ERL_EPMD_PORT="$epmd_port"
  is_own=
  [ -z "$no_root" ] || check_owner
}

# Like locate_broker, for a script that would take unreadable files for missing ones.
locate_own_broker() {
  locate_broker
  [ -z "$no_root" ] || [ -n "$is_own" ] || refuse_without_root
}

# Any user can start a process that looks like the node. Prints the node's service if such a process runs beside it,
# so that root does not give that user the cookie or the data.
imitated_service() {
  [ -z "$no_root" ] && [ -n "$pid" ] && [ "$(stat -c %U "/proc/$pid")" != rabbitmq ] || return
  unit=$(service_for)
  [ -z "$unit" ] || [ "$(systemctl is-enabled "$unit")" = disabled ] || echo "$unit"
}

# Sets environment, installation and broker_user. A service is read from its unit even while it runs, so that a
# restore finds the paths that the backup found.
read_environment() {
  installation= broker_user=
  if [ -n "$service" ]; then
    environment=$(service_environment) broker_user=$(systemctl show -p User --value "$service")
    case $broker_user in [0-9]*) broker_user=$(id -un "$broker_user") ;; esac
    installation=$(systemctl show -p ExecStart --value "$service" | sed -n 's,.*path=\([^ ]*\)/sbin/rabbitmq-server .*,\1,p')
    [ -z "$installation" ] || installation=$(readlink -f "$installation")
  else
    if [ -n "$pid" ]; then environment=$(environment_of "$pid") broker_user=$(stat -c %U "/proc/$pid")
    elif [ -n "$runner" ]; then environment=$(sed -n 's/^export //p' "$record") broker_user=$(sed -n '1s/.* by: //p' "$record")
    else environment=$(env | grep -E "^(RABBITMQ_${no_root:+|HOME=})") broker_user=${no_root:+$(id -un)}; fi
    installation=$(variable ERL_LIBS | sed -n 's/:.*//; s,/plugins$,,p')
    [ -n "$installation" ] || installation=$(readlink -f "$(variable RABBITMQ_HOME)")
  fi
  broker_user=${broker_user:-rabbitmq}
}

# Prints the setting $1, or else $2. The environment file is read, not run: its owner must not gain root.
path_in_settings() {
  value=$(variable "RABBITMQ_$1")
  [ -n "$value" ] || ! grep -qs "$1=" "$env_file" || value=$(sed -n "s/^ *\(export \)\{0,1\}\(RABBITMQ_\)\{0,1\}$1=//p" "$env_file" 2>/dev/null | tail -1 | tr -d "\"'{}")
  case $value in
    '$HOME'/* | \~/*) value=$broker_home/${value#*/} ;;
    '$RABBITMQ_HOME'/*) value=$installation/${value#*/} ;;
    '$SYS_PREFIX'/*) value=$prefix/${value#*/} ;;
  esac
  value=${value:-$2}
  printf %s "${value%/}"
}

check_owner() {
  case $runner in
    systemd) [ -z "$pid" ] && [ "$broker_user" != "$(id -un)" ] && refuse_without_root ;;
    '')
      # epmd knows the name of another user's broker too.
      [ -z "$unseen" ] || { command -v epmd >/dev/null && ! epmd_may_know "$head"; } || refuse_without_root
      stat -c %u "$data_dir" "$archive" 2>/dev/null | grep -qx "$(id -u)" || return 0 ;;
  esac
  is_own=1
  # Root must not run a program from a directory that the broker's environment names.
  erlang=$(variable BINDIR)
  PATH=$PATH${erlang:+:$erlang}
}

refuse_without_root() { printf 'rabbitctl-cannot: %s\n' "$(printf '%s\n' "$no_root" | tail -1)" >&2; exit 69; }

# Prints the RabbitMQ version of the archive.
archive_version() {
  for plugin in ${archive:+"$archive"/plugins/rabbit_common-[0-9]*}; do
    plugin=${plugin##*/rabbit_common-}
    case $plugin in [0-9]*) echo "${plugin%.ez}"; return ;; esac
  done
}

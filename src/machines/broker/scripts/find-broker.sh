# Shell functions that find one node's broker on a machine. `$node` is the full node name.
# A machine may run several brokers, with or without systemd. A running broker is identified by its open files: the
# data and log paths contain its full name. A broker with none open yet, or a stopped service, is identified by its
# settings, as RabbitMQ reads them.
PATH=$PATH:/usr/sbin:/sbin:/usr/lib/erlang/bin:/usr/local/lib/erlang/bin:/usr/lib64/erlang/bin
# `runAsOwner` sets the variable to sudo's refusal. The script then sees only the brokers of the login user.
no_root=$RABBITCTL_NO_ROOT records=/var/lib/rabbitctl/brokers
[ -z "$no_root" ] || records=$HOME/.local/state/rabbitctl/brokers
head=${node%%@*} host=${node#*@} record=$records/$node

# Prints the processes that look like a broker. If pgrep is missing or fails, a running broker must not pass for a stopped one.
candidates() {
  boots='beam.* -s (rabbit|rabbit_prelaunch) (boot|start)'
  pgrep -f -- "$boots" 2>/dev/null || [ $? = 1 ] || for process in /proc/[0-9]*; do
    { read -r program <"$process/comm" && [ "${program#beam}" != "$program" ] && tr '\0' ' ' <"$process/cmdline"; } 2>/dev/null |
      grep -qE -- "$boots" && echo "${process#/proc/}"
  done
}

# Only the process's user may read exe in a default container, and without root.
runtimes() {
  for one in $(candidates); do
    case $(readlink "/proc/$one/exe" || cat "/proc/$one/comm" 2>/dev/null) in */beam* | beam*) echo "$one" ;; esac
  done
}

is_this_machine() {
  for name in "$(hostname)" "$(hostname -s 2>/dev/null)" "$(hostname -f 2>/dev/null)"; do
    [ "$host" = "$name" ] && return
  done
  [ -d "/var/lib/rabbitmq/mnesia/$node" ]
}

# Whether a NODENAME setting refers to this node. It may be empty, short or a shell expression.
means_node() {
  case $1 in
    "$node") return 0 ;;
    *@*'$'* | *@*'`'*) [ "${1%%@*}" = "$head" ] ;;
    *@*) return 1 ;;
    *) [ "${1:-rabbit}" = "$head" ] && is_this_machine ;;
  esac
}

# $1 is the environment file, if it is not that of the packages.
name_in_settings() {
  sed -n "s/^ *\(export \)\{0,1\}\(RABBITMQ_\)\{0,1\}NODENAME=//p" "${1:-/etc/rabbitmq/rabbitmq-env.conf}" 2>/dev/null | tail -1 | tr -d "\"'"
}

# Prints the environment of process $1. Root of a default container may not read it, but shares the container's variables.
environment_of() { tr '\0' '\n' 2>/dev/null <"/proc/$1/environ" || env | grep ^RABBITMQ_; }

# Prints the value of variable $1 in `environment`. Most are not set, and the processes would be half of a probe's time.
variable() { case $environment in *"$1="*) printf '%s\n' "$environment" | sed -n "s/^$1=//p" | tail -1 | tr -d "\"'" ;; esac; }

is_node() {
  open=$(ls -l "/proc/$1/fd" 2>/dev/null | sed -n 's,.* -> .*/\([^/ ]*@[^/ ]*\)/.*,\1,p; s,_upgrade\.log$,.log,; s,.* -> .*/\([^/ ]*@[^/ ]*\)\.log$,\1,p' | sort -u)
  if [ -n "$open" ]; then echo "$open" | grep -qxF -- "$node"; return; fi
  environment=$(environment_of "$1")
  name=$(variable RABBITMQ_NODENAME) file=$(variable RABBITMQ_CONF_ENV_FILE)
  means_node "${name:-$(name_in_settings "${file:-$(variable SYS_PREFIX)/etc/rabbitmq/rabbitmq-env.conf}")}"
}

# Sets service to the unit whose main process is $1 or a parent shell of $1, whatever its script is called. Ignores sshd, which
# may have started a broker; transient units, which vanish when stopped; and units with several brokers, which would all stop.
find_service_of() {
  service=$(sed -n 's,.*/\([^/]*\.service\)$,\1,p' "/proc/$1/cgroup" 2>/dev/null | tail -1)
  [ -n "$service" ] || return
  read_service_facts
  main=$(echo "$facts" | sed -n 's/^MainPID=//p') above=$1
  case $facts in *FragmentPath=*/transient/*) above=0 ;; esac
  while [ "${above:-0}" -gt 1 ]; do
    if [ "$above" = "$main" ]; then runs_alone "$1" || service=''; return 0; fi
    above=$(sed -n 's/^PPid:[^0-9]*//p' "/proc/$above/status")
    case $(readlink "/proc/$above/exe") in */sh | */dash | */bash | */ksh* | */busybox | */su | */sudo | */runuser | */setpriv) ;; *) break ;; esac
  done
  service=
}

runs_alone() {
  for other in $(runtimes); do
    [ "$other" = "$1" ] || ! grep -q "/$service\$" "/proc/$other/cgroup" 2>/dev/null || return
  done
}

read_service_facts() { facts=$(systemctl show -p ActiveState -p Result -p ExecMainCode -p ExecMainStatus -p MainPID -p FragmentPath "$service" 2>/dev/null); }

# Whether service $1 runs a broker whose open files name another node. Stopping it would stop that node, whatever its settings say.
runs_other_node() {
  for other in $other_pids; do
    grep -q "/$1\$" "/proc/$other/cgroup" 2>/dev/null && [ "$(systemctl show -p MainPID --value "$1")" != 0 ] && return
  done
  return 1
}

# Prints the variables that $service sets, one per line. Environment files come last and take precedence.
service_environment() {
  [ -n "$service" ] || return 0
  systemctl show -p Environment --value "$service" | tr ' ' '\n' | sed 's/^"//'
  for file in $(systemctl show -p EnvironmentFiles --value "$service" | sed 's/ (ignore_errors=.*//'); do awk 1 "$file" 2>/dev/null; done
}

# Prints the service that would start this node, based on its environment or else on rabbitmq-env.conf.
service_for() {
  [ -d /run/systemd/system ] || return
  written=$(grep -ls rabbitmq-server /etc/systemd/system/*.service /run/systemd/system/*.service /usr/lib/systemd/system/*.service /lib/systemd/system/*.service | sed 's,.*/,,' | grep -v '@\.service$')
  instances=$(systemctl list-units --all --plain --no-legend '*rabbit*@*.service' 2>/dev/null | cut -d' ' -f1)
  for service in $(printf '%s\n' rabbitmq-server.service $written $instances | awk '!seen[$0]++'); do
    [ "$(systemctl show -p LoadState --value "$service")" != not-found ] || continue
    runs_other_node "$service" && continue
    name=$(service_environment | sed -n 's/^RABBITMQ_NODENAME=//p' | tail -1 | tr -d "\"'")
    if means_node "${name:-$(name_in_settings)}"; then echo "$service"; return; fi
  done
}

# Whether the service was started after file $1 was written, which means that it now runs the node.
ran_since() {
  [ -n "$service" ] || return
  started=$(systemctl show -p InactiveExitTimestamp --value "$service")
  [ -n "$started" ] && [ "$(date -d "$started" +%s)" -gt "$(stat -c %Y "$1")" ]
}

# Prints the service that ran the node when rabbitctl stopped it. The node name may be in its script, not its settings.
stopped_service() {
  [ -f "$record.service" ] && ! ran_since "$record.service" || return
  was=$(cat "$record.service")
  [ "$(systemctl show -p LoadState --value "$was")" = not-found ] || runs_other_node "$was" || echo "$was"
}

# Sets pid (of a running broker), service, facts (its systemd properties), others (the names of other brokers that run here), and
# runner: systemd, itself, container, or empty if no process, service or start record matches this node.
# Sets unseen if brokers of other users run, which the script cannot identify without root.
# shellcheck disable=SC2034 # the callers read the results
find_broker() {
  pid='' service='' runner='' facts='' others='' other_pids='' unseen=''
  for one in $(runtimes); do
    if [ -n "$no_root" ] && [ ! -r "/proc/$one/environ" ]; then unseen=1
    elif is_node "$one"; then pid=$one
    else others="$others ${open:-$one}" other_pids="$other_pids ${open:+$one}"; fi
  done
  if [ -n "$pid" ]; then
    find_service_of "$pid"
    if [ -n "$service" ]; then runner=systemd
    elif [ "$pid" = 1 ] || [ "$(readlink "/proc/$pid/ns/pid")" != "$(readlink /proc/self/ns/pid)" ] || tr '\0' ' ' </proc/1/cmdline | grep -q rabbitmq-server; then runner=container
    else runner=itself; fi
  else
    service=$(service_for)
    if [ -f "$record" ] && ! ran_since "$record"; then service='' runner=itself
    else
      was=$(stopped_service) service=${was:-$service}
      [ -z "$service" ] || { runner=systemd; read_service_facts; }
    fi
  fi
}

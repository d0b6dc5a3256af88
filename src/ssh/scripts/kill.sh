# Sends signal $2 to the process group led by $1. If $1 leads none, as with some prefixes, signals $1 and its command
# $3.
# Processes started by sudo belong to other users, so they are signalled through sudo, once per owner. They are listed
# by pid, because `kill` of procps 4.0.7 (Debian 14) does not accept `-- -GROUP`.
# A command below the relay (ssh/sudo/functions.ts) has its own process groups. TERM goes only to these: the relay would exit at once and
# leave the command out of reach.
# A starting Erlang VM ignores TERM, so TERM is repeated. Processes that outlive their leader are killed.
pid=$1 signal=$2 command=$3 inner=
hit_other_users() {
  command -v sudo >/dev/null 2>&1 || return 0
  me=$(id -u)
  for owner in $(ps -A -o pgid= -o uid= 2>/dev/null | awk -v group="$2" -v me="$me" '$1 == group && $2 != me { print $2 }' | sort -u); do
    # shellcheck disable=SC2046 # one word for each pid
    sudo -n -u "#$owner" kill -s "$1" $(ps -A -o pgid= -o uid= -o pid= | awk -v group="$2" -v owner="$owner" '$1 == group && $2 == owner { print $3 }') 2>/dev/null
  done
}
groups_below_relay() {
  ps -A -o pid= -o ppid= -o pgid= -o comm= 2>/dev/null | awk -v leader="$pid" '
    { parent[$1] = $2; group[$1] = $3; if ($3 == leader && $4 == "rabbitctl-relay") relay[$1] = 1 }
    END { for (one in group) for (up = parent[one]; up > 1; up = parent[up]) if (up in relay) print group[one] }' | sort -u
}
hit() {
  now=$(groups_below_relay)
  inner=$(printf '%s\n' $inner $now | sort -u)
  for group in $inner; do kill -s "$1" -- "-$group" 2>/dev/null; hit_other_users "$1" "$group"; done
  [ -n "$now" ] && [ "$1" = TERM ] && return
  kill -s "$1" -- "-$pid" 2>/dev/null || kill -s "$1" "$pid" "$command" 2>/dev/null
  hit_other_users "$1" "$pid"
}
lives() {
  ps -A -o pgid= -o pid= -o stat= 2>/dev/null | awk -v groups=" $(echo $pid $inner) " -v one="$1"     'index(groups, " " $1 " ") && (one == "" || $2 == one) && $3 !~ /^Z/ { found = 1 } END { exit !found }'
}
hit "$signal"
[ "$signal" = TERM ] || exit 0
for wait in 1 1 1 2 5 5; do
  lives "" || exit 0
  sleep "0.$wait"
  [ "$wait" = 5 ] && lives "" && hit TERM
done
lives "" && ! lives "$pid" && hit KILL
exit 0

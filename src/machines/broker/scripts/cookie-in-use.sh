# A shell function that finds the Erlang cookie that a broker uses. Call `locate_broker` first.
. machines/broker/scripts/read-cookie.sh

# Sets cookie_setting to the variable or option that replaces the file, if any, and cookie_hash to the SHA-256 of the
# cookie, unless it is unknown. The cookie passes only through builtins and pipes, so no command line shows it.
# shellcheck disable=SC2034,SC2154 # locate_broker sets the input, and the callers read the results
find_cookie() {
  cookie_hash='' cookie_setting=RABBITMQ_ERLANG_COOKIE written=''
  secret=$(printf '%s\n' "$environment" | sed -n 's/^\(RABBITMQ_\)\{0,1\}ERLANG_COOKIE=//p' | tail -1)
  [ -z "$service" ] || secret=$(printf '%s' "$secret" | tr -d "\"'")
  if [ -z "$secret" ]; then
    written=$(sed -n 's/^ *\(export \)\{0,1\}\(RABBITMQ_\)\{0,1\}ERLANG_COOKIE=\([^ ]*\).*/\3/p' "$env_file" 2>/dev/null | tail -1 | tr -d "\"'")
    secret=$written
  fi
  if [ -z "$secret" ]; then
    cookie_setting=-setcookie
    written=$({
      [ -z "$pid" ] || { tr '\0' ' ' <"/proc/$pid/cmdline"; echo; }
      printf '%s\n' "$environment"
      [ -n "$pid" ] || sed 's/^ *#.*//' "$env_file"
    } 2>/dev/null | tr '\n' ' ' | tr -d "\"'" | awk '{ for (i = 1; i < NF; i++) if ($i ~ /(^|=)-setcookie$/) { print $(i + 1); exit } }')
    secret=$written
    [ -z "$pid" ] || written=''
  fi
  # Only the broker's shell can expand an expression.
  case $written in *'$'* | *'`'*) return 0 ;; esac
  if [ -n "$secret" ]; then cookie_hash=$(printf '%s' "$secret" | sha256sum | cut -d' ' -f1); return 0; fi
  cookie_setting=''
  [ ! -r "$cookie_file" ] || cookie_hash=$(print_cookie | sha256sum | cut -d' ' -f1)
}

# Records how to restart a broker that is not a service: a shell script with the environment, directory, open-file limit
# and arguments of its process. Given arguments, the script runs them instead, so that node tools find the broker's cookie.
quoted() { sed -z "s/'/'\\\\''/g; s/^/'/; s/\$/'/" | tr '\0' ' '; }

lives() { grep -qs '^State:[^ZX]*$' "/proc/$pid/status"; }

# Reads the arguments last, and so fails if the process has exited. Skips functions and read-only variables, which a shell cannot export.
write_record() {
  mkdir -p -m 700 "$records" && (
    umask 077
    # Without its environment, the broker could return with another name or data directory.
    cat "/proc/$pid/environ" >/dev/null || exit
    {
      output=$(readlink "/proc/$pid/fd/1")
      echo "# How $node was started, by: $(stat -c %U "/proc/$pid")"
      sed -nz "/^SUDO_/d; /^\(UID\|EUID\|PPID\|SHELLOPTS\|BASHOPTS\)=/d; s/'/'\\\\''/g; s/^\([A-Za-z_][A-Za-z0-9_]*\)=\(.*\)\$/export \1='\2'/p" "/proc/$pid/environ" | tr '\0' '\n'
      printf 'cd %s\n' "$(readlink -n "/proc/$pid/cwd" | quoted)"
      awk '/^Max open files/ { print "ulimit -Sn " $4 " 2>/dev/null || ulimit -Sn $(ulimit -Hn)" }' "/proc/$pid/limits"
      echo '[ $# = 0 ] || { PATH=${ERL_LIBS%%:*}/../sbin:/usr/lib/rabbitmq/bin:$PATH; exec "$@"; }'
      case $output in
        "$record"* | /dev/* | *' (deleted)') ;;
        /*) file=$(printf %s "$output" | quoted); printf '[ ! -w %s ] || exec >>%s 2>&1\n' "$file" "$file" ;;
      esac
      words=$(quoted <"/proc/$pid/cmdline") && [ -n "$words" ] && printf 'exec %s\n' "$words"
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

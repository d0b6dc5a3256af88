# The shell function `is_boot_loop` says whether the last boot of `$service` failed and systemd is trying again. NRestarts
# does not show that: it also counts the crashes of a broker that had run for months.
# shellcheck disable=SC2154 # find_broker sets the variables
is_boot_loop() {
  case $facts in *ActiveState=activating*) ;; *) return 1 ;; esac
  retry=$(systemctl show -p NRestarts -p SubState "$service")
  case $retry in *auto-restart* | *NRestarts=[1-9]*) ;; *) return 1 ;; esac
  case $(journalctl -b -q -o cat -n 30 "UNIT=$service" _PID=1 2>/dev/null | grep -E '^(Started|Failed to start) ' | tail -1) in
    Started*) return 1 ;;
    '') echo "$retry" | grep -qE 'NRestarts=([3-9]|..)' ;;
  esac
}

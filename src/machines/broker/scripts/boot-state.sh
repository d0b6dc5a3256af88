# The shell function `is_boot_loop` says whether the last boot of `$service` failed and systemd is trying again. NRestarts
# does not show that: it also counts the crashes of a broker that had run for months.
# shellcheck disable=SC2154 # find_broker sets the variables
is_boot_loop() {
  case $facts in *ActiveState=activating*) ;; *) return 1 ;; esac
  retry=$(systemctl show -p NRestarts -p SubState "$service")
  case $retry in *auto-restart* | *NRestarts=[1-9]*) ;; *) return 1 ;; esac
  case $(journalctl -b -q -o cat -n 30 "UNIT=$service" _PID=1 2>/dev/null | grep -E '^(Started|Failed to start) ' | tail -2 | cut -c1 | tr -d '\n') in
    *S) return 1 ;;
    # The first retry may still succeed.
    F | SF) echo "$retry" | grep -q auto-restart ;;
    '') echo "$retry" | grep -qE 'NRestarts=([3-9]|..)' ;;
  esac
}

# Shell function that keeps unit $1 down until the broker is started deliberately. It masks the unit until the next
# reboot. A custom unit in /etc cannot be masked at run time, so while the script runs it gets an always-false
# condition, which makes a start a successful no-op. Fails if the unit already runs, as it does after a reboot.
nothing_starts() {
  keep_down "$1" || return
  state=$(systemctl show -p ActiveState --value "$1") || { systemctl unmask --runtime "$1"; return 1; }
  case $state in
  active | activating | deactivating) echo "$1 is running: stop it first" >&2; systemctl unmask --runtime "$1"; return 1 ;;
  esac
}
keep_down() {
  systemctl mask --runtime "$1" || return
  [ "$(systemctl show -p LoadState --value "$1")" != masked ] || return 0
  condition=/run/systemd/system/$1.d/rabbitctl-install.conf
  mkdir -p "${condition%/*}" && printf '[Unit]\nConditionPathExists=!/\n' >"$condition" && systemctl daemon-reload || return
  trap 'rm -f "$condition"; systemctl daemon-reload' EXIT
  trap 'exit 143' HUP INT TERM
}

# Prints one fact per line.
. operations/rolling-restart/scripts/restart-record.sh
for work in prepared hook-stopped put-settings; do [ ! -e "$notes/$work" ] || echo "$work"; done
[ -e "$notes/kept" ] || { [ ! -e "$notes/old" ] && [ ! -e "$notes/no-old" ]; } || echo saved
boot=$(cat /proc/sys/kernel/random/boot_id) || exit
echo "boot $boot"
if [ -e "$notes/reboot" ]; then
  asked_in=$(cat "$notes/reboot") || exit
  if [ "$asked_in" = "$boot" ]; then echo asked; else echo reboot; fi
fi
[ "$(systemctl is-system-running)" != stopping ] || echo stopping

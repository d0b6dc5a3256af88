# $3 is the id of the boot in which the broker was seen down. Does nothing in another boot.
. operations/rolling-restart/scripts/restart-record.sh
boot=$(cat /proc/sys/kernel/random/boot_id) || exit
[ "$boot" = "$1" ] || exit 0
note reboot "$1" || exit
# A soft reboot would keep the kernel and the boot id.
SYSTEMCTL_SKIP_AUTO_SOFT_REBOOT=1 systemctl reboot && exit
[ "$(systemctl is-system-running)" != stopping ] || exit 0
rm -f "$notes/reboot"
exit 1

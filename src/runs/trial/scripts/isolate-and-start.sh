# Runs in the new network namespace, and proves the isolation before it starts the broker. Addresses get no prefix,
# so there is no route to a neighbour. Without the dummy driver, the loopback interface carries them.
. runs/trial/scripts/places.sh
for kind in net mnt pid uts ipc; do is_private $kind || cannot "the machine provides no private $kind namespace"; done
links=$(ip -o link show up) && [ -z "$links" ] && ip link set lo up || cannot 'the machine provides no private network'
device=trial0
{ ip link add name $device type dummy && ip link set $device up; } 2>/dev/null || device=lo
for address in $TRIAL_ADDRESSES; do
  case $address in *:*) at_once=nodad ;; *) at_once= ;; esac
  ip address replace "$address" dev $device $at_once || cannot "the private network refuses the address $address"
done
# With this setting, a listener may name a floating address that another machine holds.
for setting in $TRIAL_NONLOCAL_BIND; do echo 1 >"$setting" || cannot "the private network refuses $setting"; done
mount -n -t sysfs -o ro sysfs "$root/sys" || cannot 'the machine provides no private /sys'
exec chroot "$root" sh /rabbitctl-trial/launch

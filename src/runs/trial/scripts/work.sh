# The arguments, if any, are the program that unpacks the new version. It has the machine's network, but only the copy's files.
. runs/trial/scripts/places.sh
# Where the kernel shares the processor between sessions, nice alone has no effect on other sessions.
[ ! -e /proc/self/autogroup ] || nice >/proc/self/autogroup
. runs/trial/scripts/copy-machine.sh
while read -r name content; do printf %s "$content" | base64 -d >"$own/$name" || exit; done <"$scratch/input"
rm "$scratch/input"
if [ $# -gt 0 ]; then
  chroot "$root" setpriv --bounding-set=-sys_admin,-sys_module,-sys_ptrace,-net_admin,-mknod "$@" ||
    cannot 'the packages could not be downloaded and unpacked'
fi
exec unshare --net sh -c "${isolate_script:?}"

# Fails with the reason on stderr if the machine cannot isolate a trial. Runs as root, and changes nothing.
. runs/trial/scripts/places.sh
export PATH="$PATH:/usr/sbin:/sbin"
for program in unshare nsenter setsid setpriv prlimit ip mount chroot timeout; do
  command -v $program >/dev/null || cannot "the machine lacks the program $program"
done
unshare --net ip link set lo up || cannot 'the machine provides no private network'
unshare --mount --propagation private --pid --uts --ipc --mount-proc --fork true || cannot 'the machine provides no private namespaces'

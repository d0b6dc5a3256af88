# The temporary directory is a tmpfs that covers /dev/shm in the trial's mount namespace only. It needs no directory on the
# machine, and the kernel frees it with the last process. `mount -n` keeps mount from writing to /run.
# shellcheck disable=SC2034 # not every script reads each place
scratch=/dev/shm root=/dev/shm/root own=/dev/shm/root/rabbitctl-trial
cannot() { echo "$*" >&2; exit 1; }
is_private() { now=$(readlink "/proc/self/ns/$1") && case $TRIAL_OUTSIDE in *"$now"*) false ;; *"$1:"*) ;; *) false ;; esac; }

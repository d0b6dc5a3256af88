# Runs a trial, as root. $1 is the time limit in seconds, $2 the memory limit in kB, $3 the pid of the serving broker or
# empty; the rest unpacks the new version. stdin has the files of `trialDirectory` as `NAME BASE64` lines, among them
# the script `launch`. If any step of the isolation fails, no broker starts.
. runs/trial/scripts/requirements.sh
export TRIAL_SECONDS="$1" TRIAL_KB="$2"
broker=$3; shift 3
umask 022
unset TMPDIR
TRIAL_OUTSIDE=$(readlink /proc/self/ns/* ${broker:+"/proc/$broker/ns/mnt"})
TRIAL_ADDRESSES=$(ip -o address show | awk '{ sub("/.*", "", $4) } $4 !~ /^(127\.|::1$|fe80:)/ { print $4 }')
TRIAL_NONLOCAL_BIND=$(grep -lsx 1 /proc/sys/net/ipv[46]/ip_nonlocal_bind)
export TRIAL_OUTSIDE TRIAL_ADDRESSES TRIAL_NONLOCAL_BIND
echo 1000 >/proc/self/oom_score_adj || cannot 'the trial cannot raise its oom_score_adj, which protects the running broker'
set -- unshare --mount --propagation private --pid --uts --ipc --mount-proc --fork --kill-child sh -c "${supervise_script:?}" rabbitctl-trial "$@"
# A unit may have mounts of its own.
[ -z "$broker" ] || [ "$(readlink "/proc/$broker/ns/mnt")" = "$(readlink /proc/self/ns/mnt)" ] || set -- nsenter --target "$broker" --mount "$@"
scope="systemd-run --quiet --collect --scope --description=rabbitctl-trial -p MemoryMax=${TRIAL_KB}K -p CPUWeight=7 -p CPUQuota=100%"
# Newer versions of systemd-run would expand the variables in the scripts.
! systemd-run --help 2>/dev/null | grep -q expand-environment || scope="$scope --expand-environment=no"
$scope true </dev/null >/dev/null 2>&1 || scope=
exec $scope timeout --foreground -s KILL $((TRIAL_SECONDS + 30)) nice -n 12 "$@"

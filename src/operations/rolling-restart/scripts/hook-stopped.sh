# $3 is the broker's unit, the rest the hook. The unit stays masked until the run starts it or the machine reboots.
. operations/rolling-restart/scripts/restart-record.sh
. machines/packages/scripts/prevent-start.sh
[ ! -e "$notes/hook-stopped" ] || exit 0
nothing_starts "$1" || exit
shift
# dpkg would ask about each configuration file that was edited, and needrestart would restart this job.
env HOME=/root DEBIAN_FRONTEND=noninteractive DPKG_FORCE=security-mac,downgrade,confdef,confold NEEDRESTART_SUSPEND=1 "$@" || exit
sync
note hook-stopped

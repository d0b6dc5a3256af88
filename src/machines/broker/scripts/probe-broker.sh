# $1 is the node. Prints one fact per line. Identifies a process by pid and kernel start time, which clock changes do
# not affect.
node=$1
. machines/broker/scripts/locate-broker.sh
. machines/broker/scripts/boot-state.sh
locate_broker
echo "Others="$others
echo "Archive=$(archive_version)"
[ -z "$no_root" ] || echo WithoutRoot=yes
if [ -z "$facts" ] && [ -d /run/systemd/system ] && ! error=$(systemctl show -p Version 2>&1 >/dev/null); then
  printf 'SystemctlError=%s\n' "$(printf '%s\n' "$error" | tail -1)"
fi
[ -n "$runner" ] || exit 0
echo "Runner=$runner"
if [ "$runner" = systemd ]; then
  echo "Service=$service"; echo "$facts"
  systemctl show -p TimeoutStartUSec,InactiveExitTimestampMonotonic,ExecMainStartTimestampMonotonic,ActiveEnterTimestampMonotonic "$service"
  ! is_boot_loop || echo BootLoop=yes
elif [ -n "$pid" ]; then echo ActiveState=active
else echo ActiveState=inactive; fi
if [ -n "$pid" ] && [ -r "/proc/$pid/stat" ]; then
  ticks=$(sed 's/.*) //' "/proc/$pid/stat" | cut -d' ' -f20)
  echo "Instance=$(cat /proc/sys/kernel/random/boot_id):$pid:$ticks"
  elapsed=$(ps -o etimes= -p "$pid" | tr -d ' ')
  [ -z "$elapsed" ] || echo "StartedAt=$(( $(date +%s) - elapsed ))"
  echo Processes=1
  # Ra keeps this file open and never replaces it, unlike its logs.
  ls -l "/proc/$pid/fd" 2>/dev/null | sed -n 's,.*/coordination/[^/]*/names\.dets$,MetadataFiles=present,p; s,.*/coordination/[^/]*/names\.dets (deleted)$,MetadataFiles=deleted,p'
fi
epmd_may_know "$head" && echo Registered=yes
exit 0

# $1 is the pid of a broker, and $2 is /proc. Prints `limit BYTES` for each memory limit of its control group and the
# groups above, then `end`. Prints less if it cannot see them. It needs no root.
pid=$1 proc=$2
case $(cat "$proc/$pid/comm") in beam*) ;; *) exit 0 ;; esac
# With both versions mounted, version 1 has the controller.
group=$(sed -n 's/^[0-9]*:\([^:]*,\)\{0,1\}memory\(,[^:]*\)\{0,1\}://p' "$proc/$pid/cgroup")
mount=' - cgroup [^ ]* ([^ ]*,)?memory(,|$)'
[ -n "$group" ] || { group=$(sed -n 's/^0:://p' "$proc/$pid/cgroup"); mount=' - cgroup2 '; }
# A container mounts its own group as the top.
read -r _ _ _ root top _ <<END
$(grep -E "$mount" "$proc/self/mountinfo" | tail -1)
END
case $group/ in /../*) exit 0 ;; "${root%/}"/*) directory=$top${group#"${root%/}"} ;; *) exit 0 ;; esac
directory=${directory%/}
[ -n "$group" ] && [ -n "$top" ] && [ -d "$directory" ] || exit 0
if [ "$mount" = ' - cgroup2 ' ]; then
  while [ "${#directory}" -ge "${#top}" ]; do
    [ ! -e "$directory/memory.max" ] || sed 's/^/limit /' "$directory/memory.max" || exit
    directory=${directory%/*}
  done
else
  grep '^hierarchical_memory_limit ' "$directory/memory.stat" || exit
fi
echo end

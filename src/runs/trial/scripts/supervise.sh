# The first process of the namespaces: when it exits, the kernel kills all others and drops the mounts. It prints a
# line twice a second, which fails once rabbitctl is gone. It counts memory itself, because not every machine has the
# cgroup controller. At the end it prints `NAME BASE64` lines.
. runs/trial/scripts/places.sh
trap 'exit 1' HUP INT TERM PIPE
[ $$ = 1 ] && is_private mnt && ! grep -q ' shared:' /proc/self/mountinfo || cannot 'the machine provides no private mounts'
mount -n -t tmpfs -o "size=${TRIAL_KB}k,mode=700" rabbitctl-trial "$scratch" && cat >"$scratch/input" ||
  cannot 'the machine cannot mount a tmpfs'
setsid sh -c "${work_script:?}" rabbitctl-trial "$@" >"$scratch/setup" 2>&1 &
worker=$! limit=
read -r began rest </proc/uptime
while [ -z "$limit" ] && kill -0 $worker 2>/dev/null; do
  echo || exit
  sleep 0.5
  used=$({ df -Pk "$scratch"; cat /proc/[0-9]*/status; } 2>/dev/null |
    awk 'NR == 2 { sum = $3 } /^Rss(Anon|Shmem):/ { sum += $2 } END { print sum + 0 }')
  [ "$used" -lt $((TRIAL_KB * 9 / 10)) ] || limit=memory
  read -r now rest </proc/uptime
  [ $((${now%.*} - ${began%.*})) -lt "$TRIAL_SECONDS" ] || limit='time'
done
[ -n "$limit" ] || { wait $worker; [ $? != 137 ] || limit=killed; }
echo "limit $(printf %s "$limit" | base64)"
for file in setup hidden own/console own/broker/report; do
  case $file in */report) bytes=50000000 ;; *) bytes=200000 ;; esac
  [ ! -f "$scratch/$file" ] || [ -h "$scratch/$file" ] || echo "${file##*/} $(tail -c $bytes "$scratch/$file" | base64 -w0)"
done

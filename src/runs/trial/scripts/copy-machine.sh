# Builds a copy-on-write view of every mount in $root. No directory of the machine is bound there, so writes end in the
# temporary directory, and the machine's sockets and devices are out of reach. A mount without overlay support stays hidden.
# So does whatever autofs has not mounted yet, because its daemon cannot mount into these namespaces.
copy_mount() {
  [ "$(readlink -m "$root$1")" = "$root${1%/}" ] || return
  layer=$(mktemp -d "$scratch/layer.XXXXXX") || return
  if timeout -s KILL 20 test -f "$1"; then cp -p "$1" "$layer/file" && mount -n --bind "$layer/file" "$root$1"; return; fi
  timeout -s KILL 20 test -d "$1" && mkdir -p "$root$1" "$layer/lower" "$layer/upper" "$layer/work" &&
    chown --reference="$1" "$layer/upper" && chmod --reference="$1" "$layer/upper" &&
    mount -n --bind "$1" "$layer/lower" &&
    mount -n -t overlay -o "nodev,nosuid,lowerdir=$layer/lower,upperdir=$layer/upper,workdir=$layer/work" trial "$root$1"
}
mounts=$(awk '$3 !~ /^(nsfs|proc|sysfs|cgroup2?|devtmpfs|devpts|rpc_pipefs)$/ { top[$2] = $3 }
  END { for (place in top) print place, top[place] }' /proc/self/mounts | LC_ALL=C sort)
mkdir "$root" && copy_mount / || cannot 'the machine cannot mount an overlay of its root file system'
printf '%s\n' "$mounts" | sed 's/\\/\\0/g' | while read -r escaped type; do
  place=$(printf %b "$escaped")
  case $place/ in // | /proc/* | /sys/* | /dev/*) continue ;; esac
  [ "$type" != autofs ] && copy_mount "$place" 2>/dev/null && continue
  printf '%s\n' "$place" >>"$scratch/hidden"
  # The configuration may name the mount only through a link.
  timeout -s KILL 20 find /etc/rabbitmq -xdev -lname "$place" -o -lname "$place/*" >>"$scratch/hidden" 2>/dev/null
done
mkdir "$own" "$scratch/own" "$scratch/dev" && mkdir -m 1777 "$scratch/dev/shm" &&
  ln -s /proc/self/fd "$scratch/dev/fd" && ln -s fd/1 "$scratch/dev/stdout" && ln -s fd/2 "$scratch/dev/stderr" &&
  mount -n --bind "$scratch/own" "$own" && mount -n --bind "$scratch/dev" "$root/dev" &&
  mount -n -t proc -o ro proc "$root/proc" || cannot 'the machine provides no private /dev and /proc'
for device in null zero random urandom; do
  touch "$root/dev/$device" && mount -n --bind "/dev/$device" "$root/dev/$device" || cannot "/dev/$device is missing"
done

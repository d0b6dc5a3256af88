# The arguments after the node are the files that the broker has read. Prints `KIND SECONDS PATH` lines, with the times of
# this machine. It reads a file's ctime, which a tool that preserves the mtime changes too.
. checks/survey/scripts/settings-paths.sh
[ -n "$pid" ] || exit 0
ticks=$(sed 's/.*) //' "/proc/$pid/stat" | cut -d' ' -f20)
awk -v now="$(date +%s.%N)" -v ticks="$ticks" -v hz="$(getconf CLK_TCK)" 'ticks > 0 && $1 >= ticks / hz {
  printf "boot %.3f\nstart %.3f\n", now - $1, now - $1 + ticks / hz }' /proc/uptime
times_of() {
  kind=$1; shift
  for file; do
    [ ! -e "$file" ] || { stat -c "$kind %.3Z %n" -- "$file" && stat -L -c "$kind %.3Z %n" -- "$file"; } || exit
  done
}
for path in "$main" "$more" "$advanced"; do case $path in *'$'* | *'`'* | [!/]*) echo "unknown 0 $path" ;; esac; done
if [ -n "$service" ]; then
  # shellcheck disable=SC2046 # one word for each path
  times_of file $(systemctl show -p FragmentPath -p DropInPaths -p EnvironmentFiles --value "$service" | sed 's/ (ignore_errors=.*//') \
    "/etc/systemd/system/$service" "/etc/systemd/system/$service.d"/*.conf
  times_of directory "/etc/systemd/system/$service.d"
fi
sed -n 's,^[^/]*\(/.*\.so[.0-9]*\) (deleted)$,library 0 \1,p' "/proc/$pid/maps"
IFS=
# shellcheck disable=SC2086 # $more is a pattern
times_of file "$main" "$main.config" "$main.conf" $more "$advanced" "$env_file" "$plugins_file" "$@"
times_of directory "${main%/*}" "${more%/*}" "${advanced%/*}"
times_of kernel /boot/vmlinu[xz]-*
times_of reboot /run/reboot-required

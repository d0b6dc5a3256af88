# Refuses to replace a symlink with a file, because later updates of its target would have no effect.
. machines/broker/scripts/enter-directory.sh
# The broker must be able to enter the directories that a new machine lacks.
umask 022
new=$(mktemp -d) || exit
trap 'rm -rf -- "$new"' EXIT
trap 'exit 143' HUP INT TERM
tar -C "$new" -xzpf - && files=$(cd "$new" && find . ! -type d) || exit
links=$(printf '%s\n' "$files" | while IFS= read -r file; do
  file=${file#.}
  if [ -L "$file" ] || ! enter "${file%/*}"; then echo "$file"; fi
done)
[ -z "$links" ] || { echo "nothing was written, because these paths are now symlinks or under a symlink: $links" >&2; exit 1; }
printf '%s\n' "$files" | while IFS= read -r file; do
  file=${file#.}
  enter "${file%/*}" && cp -T --remove-destination -p "$new$file" "./${file##*/}" || exit
done

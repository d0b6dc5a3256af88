# Refuses to replace a symlink with a file, because later updates of its target would have no effect. On Debian the
# user rabbitmq owns /etc/rabbitmq. So the script follows no symlink below a directory that non-root users can write,
# and enters each directory so that it cannot be swapped. Without root, a symlink leads to no further rights.
enter() {
  cd / && rest=$1/ || return
  while [ -n "$rest" ]; do
    part=${rest%%/*} rest=${rest#*/}
    [ -n "$part" ] || continue
    here=$(pwd -P) ours=$(find . -prune -user 0 ! -perm /022)
    [ -d "./$part" ] || mkdir "./$part" || return
    cd -P "./$part" || return
    [ -n "$ours$RABBITCTL_NO_ROOT" ] || [ "$(pwd -P)" = "${here%/}/$part" ] || return
  done
}
new=$(mktemp -d) || exit
trap 'rm -rf -- "$new"' EXIT
tar -C "$new" -xzpf - && files=$(cd "$new" && find . ! -type d) || exit
links=$(printf '%s\n' "$files" | while IFS= read -r file; do
  file=${file#.}
  if [ -L "$file" ] || ! enter "${file%/*}"; then echo "$file"; fi
done)
[ -z "$links" ] || { echo "nothing was written, because these paths are now symlinks or under a symlink: $links" >&2; exit 1; }
printf '%s\n' "$files" | while IFS= read -r file; do
  file=${file#.}
  enter "${file%/*}" && cp -T --remove-destination --preserve=mode,ownership,timestamps "$new$file" "./${file##*/}" || exit
done

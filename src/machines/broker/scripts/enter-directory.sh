# `enter DIRECTORY` creates and enters a directory, so that it cannot be swapped. On Debian the user rabbitmq owns
# /etc/rabbitmq, so it follows no symlink below a directory that non-root users can write. Without root, a symlink leads
# to no further rights.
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

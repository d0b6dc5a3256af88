# The shell function `write_copy FILE COMMAND…` writes the command's output to FILE.unfinished, as the broker's user.
. machines/broker/scripts/become-keeper.sh
write_copy() {
  copy=$1.unfinished; shift
  # tar fails if a directory changes while it reads, so the file exists first.
  (become_keeper sh -c 'umask 077; : > "$1"' rabbitctl "$copy") || return
  # sh has no pipefail, so descriptor 3 carries the command's exit code.
  code=$({ { ("$@"); echo "$?" >&3; } | (become_keeper sh -c 'cat >> "$1" && sync "$1"' rabbitctl "$copy") >&2; } 3>&1) || return
  return "${code:-1}"
}

# Shell functions that tell an unreadable directory or a failed program from an empty answer.

# Runs `find` with these arguments, and fails if its answer may be incomplete. A running broker deletes files meanwhile,
# a pattern may match nothing, and neither lost+found nor a circular link hides a file of the broker.
search() {
  { complaints=$(LC_ALL=C find "$@" 2>&1 >&3); } 3>&1 && return
  printf '%s\n' "${complaints:-find has failed}" | grep -vE 'No such file or directory$|lost\+found|loop detected|Too many levels' >&2
  [ $? = 1 ]
}

# A pattern matches nothing in a directory that cannot be listed.
can_list() { [ ! -d "$1" ] || { [ -r "$1" ] && [ -x "$1" ]; }; }

# Whether a pattern, which the caller's shell has expanded, has a match.
has_match() { [ -e "$1" ] || [ -L "$1" ]; }

# Prints a path without links, even if its end does not exist. BusyBox has no `readlink -m`.
real_path() {
  readlink -m -- "$1" 2>/dev/null || readlink -f -- "$1" && return
  ! has_match "$1" && above=$(dirname -- "$1") && above=$(real_path "$above") && name=$(basename -- "$1") &&
    printf '%s/%s\n' "${above%/}" "$name" && return
  echo "the path $1 cannot be resolved" >&2
  return 1
}

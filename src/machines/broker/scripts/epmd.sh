# Shell functions that ask the machine's epmd. Its own client would wait forever for one that hangs.

# Sets epmd_names, and epmd_state: answers, hangs or absent.
ask_epmd() {
  epmd_limit=
  ! command -v timeout >/dev/null || epmd_limit='timeout 3'
  epmd_names=$($epmd_limit epmd -names 2>/dev/null)
  # BusyBox reports the signal.
  case $? in 0) epmd_state=answers ;; 124 | 143) epmd_state=hangs ;; *) epmd_state=absent ;; esac
}

# Succeeds if epmd knows the name $1, or if it hangs and so may know it.
epmd_may_know() {
  ask_epmd
  [ "$epmd_state" = hangs ] || printf '%s\n' "$epmd_names" | grep -q "^name $1 at "
}

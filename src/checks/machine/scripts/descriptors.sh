# A shell function that counts a broker's file descriptors. Call `find_broker` first.

# Prints `Descriptors=USED LIMIT`, and `BusiestPeer=COUNT ADDRESS` if few are left. Prints nothing for a hidden process.
# shellcheck disable=SC2154 # find_broker sets pid
print_descriptors() {
  [ -n "$pid" ] && [ -r "/proc/$pid/fd" ] || return 0
  used=$(ls "/proc/$pid/fd" | wc -l) limit=$(awk '/^Max open files/ { print $4 }' "/proc/$pid/limits")
  echo "Descriptors=$used $limit"
  [ "$used" -gt $((limit / 2)) ] || return 0
  ss -Htnp 2>/dev/null | grep -F "pid=$pid," | awk '{ sub(/:[0-9]+$/, "", $5); count[$5]++ } END { for (peer in count) print count[peer], peer }' |
    sort -rn | sed -n '1s/^/BusiestPeer=/p'
}

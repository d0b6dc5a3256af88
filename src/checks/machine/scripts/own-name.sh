# A shell function that compares the host in a node's name with its machine. Call `find_broker` first.

# Prints `OwnName=RESOLVED OWN…` if the host resolves to no IPv4 address of this machine. RESOLVED is `nothing` if it
# does not resolve.
# shellcheck disable=SC2154 # find-broker.sh sets host
print_own_name() {
  own=$(awk '/32 host LOCAL/ && !seen[last]++ { print last } { last = $2 }' /proc/net/fib_trie 2>/dev/null)
  [ -n "$own" ] || return 0
  resolved=$(timeout 10 getent ahosts -- "$host" 2>/dev/null)
  case $? in
    0) resolved=$(printf '%s\n' "$resolved" | awk '$1 !~ /:/ { print $1 }') ;;
    2) resolved=nothing ;;
    *) return 0 ;;
  esac
  [ -n "$resolved" ] || return 0
  for address in $resolved; do
    case $address in 127.*) return 0 ;; esac
    ! printf '%s\n' "$own" | grep -qxF "$address" || return 0
  done
  echo "OwnName=$address $(printf '%s\n' "$own" | grep -v '^127\.' | head -3 | tr '\n' ' ')"
}

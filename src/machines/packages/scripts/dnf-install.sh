# Runs dnf. Searches the output for failed scriptlets, which dnf 4's exit code ignores. For dnf 5, first deletes the
# old version's lock, which would block it. A locked package is locked again at the resulting version.
. machines/packages/scripts/prevent-start.sh
. machines/packages/scripts/dnf-ignore-locks.sh
is_locked() { locks | grep -q -e "^$1-[0-9*]" -e "\"$1\""; }
install() {
  is_locked rabbitmq-server && locked=rabbitmq-server || locked=
  for word; do
    case $word in erlang* | esl-erlang*)
      if is_locked "${word%-*-*}" && ! rpm -q "$word" >/dev/null 2>&1; then locked="$locked ${word%-*-*}"; fi ;;
    esac
  done
  option=$unlocked
  case $option in --setopt*) option=; [ -z "$locked" ] || versionlock delete $locked >/dev/null ;; esac
  log=$(mktemp) || return
  dnf --assumeyes $option --setopt=keepcache=1 "$@" >"$log" 2>&1 && code=0 || code=$?
  cat "$log"
  if [ $code = 0 ] && grep -E '%(pre|prein|post|posttrans)\(rabbitmq-server-[^)]*\) scriptlet failed' "$log"; then code=1; fi
  rm -f "$log"
  if [ -n "$locked" ]; then
    [ -z "$option" ] || versionlock delete $locked >/dev/null
    versionlock add $locked >/dev/null
  fi
  return $code
}

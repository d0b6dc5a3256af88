# Shell functions that hold RabbitMQ and Erlang, and release only the holds that they added. They need `retry_locked`.
. machines/packages/scripts/dnf-locks.sh
export LC_ALL=C.UTF-8
debian_packages() {
  dpkg-query -W -f '${db:Status-Status} ${db:Status-Want} ${Package}\n' rabbitmq-server 'erlang*' esl-erlang 2>/dev/null |
    grep -v -e '^not-installed' -e '^config-files'
}
free_packages() {
  if [ "$1" = apt ]; then debian_packages | awk '$2 != "hold" { print $3 }'; return; fi
  for name in $(rpm -qa --queryformat '%{NAME}\n' rabbitmq-server 'erlang*' 'esl-erlang*' 2>/dev/null); do
    locks | grep -q -e "^$name-[0-9*]" -e "\"$name\"" || echo "$name"
  done
}
# $1 is the directory of a record. The list is written first, so that an interrupted attempt can be released.
# shellcheck disable=SC2086 # one word for each package
hold_packages() {
  # 1 means no such package, and 127 no dpkg. After another failure, an empty list would prove nothing.
  problem=$(dpkg-query -W rabbitmq-server 2>&1) || case $? in 1 | 127) ;; *) echo "$problem" >&2; return 1 ;; esac
  if [ -n "$(debian_packages)" ]; then manager=apt; else manager=dnf; fi
  names=$(free_packages $manager)
  [ -n "$names" ] || return 0
  echo $manager $names >>"$1/held" && sync "$1/held" || return
  if [ $manager = apt ]; then retry_locked apt-mark hold $names; return; fi
  versionlock add $names && return
  [ "$(free_packages dnf)" != "$names" ] || rm "$1/held"
  versionlock list >/dev/null 2>&1 || echo "A hold needs dnf's versionlock plugin: dnf install 'dnf-command(versionlock)'" >&2
  return 1
}
# shellcheck disable=SC2086 # one word for each package
release_packages() {
  [ -e "$1/held" ] || return 0
  while read -r manager names; do
    if [ "$manager" = apt ]; then retry_locked apt-mark unhold $names; else versionlock delete $names; fi </dev/null || return
  done <"$1/held"
  rm "$1/held"
}

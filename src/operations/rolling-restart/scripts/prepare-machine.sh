# $3 is `hold` or empty. $4 is empty, or the path for the file of settings on stdin. Replaces the records of earlier runs.
. operations/rolling-restart/scripts/restart-record.sh
. operations/rolling-restart/scripts/holds.sh
. machines/broker/scripts/enter-directory.sh
mkdir -p "${notes%/*}" && chmod 700 "${notes%/*}" && mkdir -p "$notes" || exit
[ -z "$2" ] || { cat >"$notes/new" && sync "$notes/new" && note target "$2"; } || exit
[ -z "$2" ] || enter "${2%/*}" || fail "${2%/*} cannot be created, or is behind a symlink that a user other than root can change"
for other in "${notes%/*}"/*; do
  [ "$other" = "$notes" ] || { release_packages "$other" && rm -rf -- "$other"; } || exit
done
[ -z "$1" ] || hold_packages "$notes" || exit
note prepared

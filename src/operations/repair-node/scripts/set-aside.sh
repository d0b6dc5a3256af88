# $1 is move or copy, $2 the data directory of a stopped node, and $3 the folder that gets it.
# The data appears there under its own name in the last step, so an interrupted attempt can be repeated.
# A copy includes the `$moved_parts` of `$node`.
# shellcheck disable=SC2154 # the caller sets them
. machines/broker/scripts/part-entries.sh
how=$1 data=$2 aside=$3
kept=$aside/${data##*/}
mkdir -p -m 700 -- "$aside" || exit
# The copy of a killed run goes on, and would pass off this attempt's half of a copy as its own.
exec 9<"$aside" && flock 9 || exit
[ ! -e "$kept" ] || exit 0
if [ "$how" = move ]; then
  [ ! -e "$data-feature_flags" ] || mv -- "$data-feature_flags" "$aside/" || exit
  mv -T -- "$data" "$kept" && sync
  exit
fi
[ ! -e "$data-feature_flags" ] || cp -a -- "$data-feature_flags" "$aside/" || exit
copy_parts() {
  for part in $moved_parts; do
    mkdir -p -- "$aside/moved/${part%%:*}" || return
    for entry in "${part#*:}"/$(part_entries "${part%%:*}"); do
      [ ! -e "$entry" ] || cp -a --reflink=auto -- "$entry" "$aside/moved/${part%%:*}/" || return
    done
  done
}
rm -rf -- "$kept.unfinished" "$aside/moved"
if ! { copy_parts && cp -a --reflink=auto -- "$data" "$kept.unfinished"; }; then
  # Half a copy would keep the disk full.
  rm -rf -- "$kept.unfinished" "$aside/moved"
  exit 1
fi
sync && mv -T -- "$kept.unfinished" "$kept"

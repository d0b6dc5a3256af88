# If another node shares the data directory, or $5 names a custom one, moves only the entries named after this node.
# `$moved_parts` is from locate_data. $6 is `whole` if the archive has these parts in their usual place. An older archive has
# a part only if it was below /var/lib/rabbitmq, and then under its own path.
# shellcheck disable=SC2154 # the caller exports moved_parts
. machines/broker/scripts/part-entries.sh
. runs/backup-files/scripts/belongs-to-node.sh
. runs/backup-files/scripts/marks-node.sh
node=$4 new=$1/rabbitctl-$2.new others=$5$moved_parts
root=$new
data=${5:-mnesia} marks=mnesia
[ -z "$5" ] || marks=${own_marks:-/var/lib/rabbitmq/mnesia}
move_entries() {
  for entry in "$2"/$(part_entries "$1"); do [ ! -e "$entry" ] || mv -- "$entry" "$3/" || return; done
}
cd "$1" || exit
for path in mnesia/*@*; do
  [ ! -e "$path" ] || belongs_to_node "$path" || others=yes
done
for path in mnesia/rabbitctl-restored-*; do
  [ ! -e "$path" ] || marks_node "$path" || others=yes
done
count=1; while [ -e "rabbitctl-$2.before-$count" ]; do count=$((count + 1)); done
before=rabbitctl-$2.before-$count new=$new/var/lib/rabbitmq/mnesia
if [ -n "$others" ]; then
  # The log comes first, because its usual place is inside that of the quorum queues.
  for part in wal quorum stream; do
    case "$6 $moved_parts" in whole*" $part:"*) ;; *) continue ;; esac
    usual=$new/$node/$(usual_place $part)
    mkdir -p "$root/$part" && move_entries $part "$usual" "$root/$part" || exit
    [ $part = wal ] || [ ! -L "$data/$node/$part" ] || { rm -rf -- "$usual" && cp -P -- "$data/$node/$part" "$usual"; } || exit
  done
  mkdir -p "$data" && mkdir -m 700 "$before" || exit
  for path in "$marks"/rabbitctl-restored-*; do ! marks_node "$path" || rm -f -- "$path" || exit; done
  for path in "$data"/*; do ! belongs_to_node "$path" || mv "$path" "$before/" || exit; done
  for path in "$new"/*; do ! belongs_to_node "$path" || mv -f "$path" "$data/" || exit; done
  for part in $moved_parts; do
    to=${part#*:} part=${part%%:*}
    if [ "$6" = whole ]; then from=$root/$part; else from=$root$to; fi
    [ -d "$from" ] || continue
    kept=1; while [ -e "$to/rabbitctl-$2.before-$kept" ]; do kept=$((kept + 1)); done
    kept=$to/rabbitctl-$2.before-$kept
    mkdir -p "$kept" && move_entries "$part" "$to" "$kept" && move_entries "$part" "$from" "$to" || exit
    rmdir --ignore-fail-on-non-empty "$kept"
  done
  mkdir -p "$marks" && mv -f "$new"/rabbitctl-restored-* "$marks/" || exit
else
  [ ! -e mnesia ] || mv mnesia "$before" || exit
  mv "$new" mnesia || exit
fi
sync && rm -rf -- "$1/rabbitctl-$2.new" "$1/rabbitctl-$2.tar.gz"

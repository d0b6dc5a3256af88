# If another node shares the data directory, or $5 names a custom one, moves only the entries named after this node.
. runs/backup-files/scripts/belongs-to-node.sh
. runs/backup-files/scripts/marks-node.sh
node=$4 new=$1/rabbitctl-$2.new others=$5
data=${5:-mnesia} marks=mnesia
[ -z "$5" ] || marks=${own_marks:-/var/lib/rabbitmq/mnesia}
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
  mkdir -m 700 "$before" || exit
  for path in "$marks"/rabbitctl-restored-*; do ! marks_node "$path" || rm -f -- "$path" || exit; done
  for path in "$data"/*; do ! belongs_to_node "$path" || mv "$path" "$before/" || exit; done
  for path in "$new"/*; do ! belongs_to_node "$path" || mv -f "$path" "$data/" || exit; done
  mkdir -p "$marks" && mv -f "$new"/rabbitctl-restored-* "$marks/" || exit
else
  [ ! -e mnesia ] || mv mnesia "$before" || exit
  mv "$new" mnesia || exit
fi
sync && rm -rf -- "$1/rabbitctl-$2.new" "$1/rabbitctl-$2.tar.gz"

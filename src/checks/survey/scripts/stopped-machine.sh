# $1 is the node. Prints what its data and the record of stop-cluster say about the cluster.
node=$1
. machines/broker/scripts/locate-broker.sh
. machines/broker/scripts/read-tree.sh
locate_broker
. checks/survey/scripts/stop-record-place.sh
data=$data_dir
can_list "$data" || { echo "$data cannot be listed" >&2; exit 1; }
report() { [ ! -e "$2" ] || { text=$(tr -d '\n' < "$2") || exit; printf '%s %s\n' "$1" "$text"; }; }
has_newer_file() { newer=$(search "$data" -type f -newer "$@" -print -quit) || exit; [ -n "$newer" ]; }
report members "$data/cluster_nodes.config"
report ran "$data/nodes_running_at_shutdown"
report flags "$data-feature_flags"
[ ! -d "$data/coordination" ] || [ -e "$data/schema.DAT" ] || echo 'mnesia none'
# Data newer than the stop record means that the broker has run since.
if [ -r "$stop_record" ]; then
  ! has_newer_file "$stop_record" || echo 'started since'
  report record "$stop_record"
fi
for mark in "${own_marks:-/var/lib/rabbitmq/mnesia}"/rabbitctl-restored-*; do
  [ -e "$mark" ] || continue
  echo "restored $(date -r "$mark" +%s)"
  grep -qxF -- "$node" "$mark" || { [ $? = 1 ] && continue; exit 1; }
  [ -d "$data" ] || continue
  grep '^written ' "$mark"
  ! has_newer_file "$mark" ! -name force_load || echo 'changed since'
done
for mark in "$data"/rabbitctl-given-up-*; do [ ! -e "$mark" ] || echo "given-up ${mark##*/rabbitctl-given-up-}"; done
printf 'directory %s\n' "$data"
exit 0

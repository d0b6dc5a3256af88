# $1 is the node. Prints what its data and the record of stop-cluster say about the cluster.
node=$1
. ssh/scripts/locate-broker.sh
locate_broker
. checks/survey/scripts/stop-record-place.sh
data=$data_dir
report() { [ ! -r "$2" ] || printf '%s %s\n' "$1" "$(tr -d '\n' < "$2")"; }
report members "$data/cluster_nodes.config"
report ran "$data/nodes_running_at_shutdown"
report flags "$data-feature_flags"
[ ! -d "$data/coordination" ] || [ -e "$data/schema.DAT" ] || echo 'mnesia none'
# Data newer than the stop record means that the broker has run since.
if [ -r "$stop_record" ] && [ -n "$(find "$data" -type f -newer "$stop_record" -print 2>/dev/null | head -1)" ]; then echo 'started since'; fi
report record "$stop_record"
for mark in "${own_marks:-/var/lib/rabbitmq/mnesia}"/rabbitctl-restored-*; do
  [ -e "$mark" ] || continue
  echo "restored $(date -r "$mark" +%s)"
  grep -qxF -- "$node" "$mark" && [ -d "$data" ] || continue
  grep '^written ' "$mark"
  [ -z "$(find "$data" -type f ! -name force_load -newer "$mark" -print -quit)" ] || echo 'changed since'
done
for mark in "$data"/rabbitctl-given-up-*; do [ ! -e "$mark" ] || echo "given-up ${mark##*/rabbitctl-given-up-}"; done
printf 'directory %s\n' "$data"
exit 0

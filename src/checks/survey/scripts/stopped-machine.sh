# $1 is the node, $2 the stop record file. The data directory comes from the settings, the node's service or its start
# record.
node=$1
. ssh/scripts/find-broker.sh
find_broker
conf=/etc/rabbitmq/rabbitmq-env.conf
[ -n "$service" ] || [ ! -f "$record" ] || conf=$record
settings=$(cat "$conf" 2>/dev/null; echo; service_environment)
set_in() { printf '%s\n' "$settings" | sed -n "s/^ *\\(export \\)\\{0,1\\}\\(RABBITMQ_\\)\\{0,1\\}$1=//p" | tail -1 | tr -d "\"'"; }
base=$(set_in MNESIA_BASE) data=$(set_in MNESIA_DIR)
data=${data:-${base:-/var/lib/rabbitmq/mnesia}/$1}
report() { [ ! -r "$2" ] || printf '%s %s\n' "$1" "$(tr -d '\n' < "$2")"; }
report members "$data/cluster_nodes.config"
report ran "$data/nodes_running_at_shutdown"
report flags "$data-feature_flags"
[ ! -d "$data/coordination" ] || [ -e "$data/schema.DAT" ] || echo 'mnesia none'
# Data newer than the stop record means that the broker has run since.
if [ -r "$2" ] && [ -n "$(find "$data" -type f -newer "$2" -print 2>/dev/null | head -1)" ]; then echo 'started since'; fi
report record "$2"
for mark in /var/lib/rabbitmq/mnesia/rabbitctl-restored-*; do
  [ -e "$mark" ] || continue
  echo "restored $(date -r "$mark" +%s)"
  grep -qxF -- "$node" "$mark" && [ -d "$data" ] || continue
  grep '^written ' "$mark"
  [ -z "$(find "$data" -type f ! -name force_load -newer "$mark" -print -quit)" ] || echo 'changed since'
done
printf 'directory %s\n' "$data"
exit 0

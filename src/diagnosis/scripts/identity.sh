# $1 is the node. Prints what its machine and its data say about who the node is, one fact per line.
node=$1
. machines/broker/scripts/locate-broker.sh
. machines/broker/scripts/cookie-in-use.sh
. checks/machine/scripts/own-name.sh
locate_own_broker
print_own_name
data=$data_dir
printf 'directory %s\n' "$data"
[ ! -d "$data" ] || echo 'present yes'
for part in quorum coordination; do [ ! -d "$data/$part" ] || echo "raft $part"; done
sed -n '2s/^/lock /p' "/var/lib/rabbitctl/locks/$node" 2>/dev/null
for name in "$(hostname)" "$(hostname -s 2>/dev/null)" "$(hostname -f 2>/dev/null)"; do echo "hostname $name"; done
echo "named $(path_in_settings NODENAME '')"
find_cookie
printf '%s\n' "cookie $cookie_hash" "cookie-setting $cookie_setting"
{ gzip -dc /var/log/apt/history.log.1.gz; cat /var/log/apt/history.log; } 2>/dev/null |
  grep -E '^(Up|Down)grade:.* rabbitmq-server:' | sed -n '$s/^/package-change /p'
# The runtime parameter internal_cluster_id is plain text in Mnesia's tables and logs, and in Khepri's Raft files.
ids=$(timeout 20 grep -rhaos 'rabbitmq-cluster-id-[A-Za-z0-9_-]\{22\}' -- \
  "$data"/rabbit_runtime_parameters.* "$data"/*.LOG "$data/coordination")
# A search that was cut short may have found only the id from before the node joined.
[ $? -gt 2 ] || printf '%s\n' "$ids" | sort -u | sed -n 's/^./cluster &/p'
exit 0

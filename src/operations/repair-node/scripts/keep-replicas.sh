# $1 is the directory of a node's quorum queues, and $2 the folder that gets the replicas that stdin names, one per line.
# RabbitMQ deletes the directory of a replica that it removes. Hard links keep the files, and need no space. A move would
# not do: after a restart, the replica would be a voter that has forgotten its log.
quorum=$1 aside=$2
cd -- "$quorum" && mkdir -p -m 700 -- "$aside" && mkdir -p -- "$aside/replicas" || exit
exec 9<"$aside" && flock 9 || exit
while IFS= read -r replica; do
  [ ! -d "$replica" ] || cp -alf -- "$replica" "$aside/replicas/" || exit
done
sync

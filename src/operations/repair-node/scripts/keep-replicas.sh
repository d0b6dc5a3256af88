# $1 is the directory of a node's quorum queues, and $2 the folder that gets the replicas that stdin names, one per line.
# RabbitMQ deletes the directory of a replica that it removes. Hard links keep the files, and need no space. A move would
# not do: after a restart, the replica would be a voter that has forgotten its log.
quorum=$1 aside=$2
cd -- "$quorum" && mkdir -p -m 700 -- "$aside" && mkdir -p -- "$aside/replicas" || exit
exec 9<"$aside" && flock 9 || exit
# In a repeated attempt, the cp of BusyBox would refuse the files that are already linked.
link='for path; do if [ -d "$path" ]; then mkdir -p "$0/$path"; else [ "$path" -ef "$0/$path" ] || ln -f "$path" "$0/$path"; fi || exit; done'
while IFS= read -r replica; do
  [ ! -d "$replica" ] || find "./$replica" -exec sh -c "$link" "$aside/replicas" {} + || exit
done
sync

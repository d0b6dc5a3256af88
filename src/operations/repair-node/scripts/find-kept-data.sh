# $1 is the node, $2 the name of a folder beside its data directory. Prints the data directory, and `kept` if that folder has the
# data, or that of the quorum queues. Then prints `shut-out` if shut-out.sh has finished, and the moved parts of the data.
node=$1
. ssh/scripts/locate-broker.sh
. ssh/scripts/locate-data.sh
locate_own_broker
data=$data_dir
printf '%s\n' "$data"
aside=$(dirname -- "$data")/$2
if [ -d "$aside/$(basename -- "$data")" ] || [ -d "$aside/quorum" ]; then echo kept; fi
[ ! -e "$aside/shut-out" ] || echo shut-out
locate_data
echo "parts$moved_parts"

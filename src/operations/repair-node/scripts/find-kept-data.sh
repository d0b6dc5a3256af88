# $1 is the node, $2 the name of a folder beside its data directory. Prints the data directory, and `kept` if that folder has the data.
node=$1
. ssh/scripts/locate-broker.sh
locate_own_broker
data=$data_dir
printf '%s\n' "$data"
[ ! -d "$(dirname -- "$data")/$2/$(basename -- "$data")" ] || echo kept

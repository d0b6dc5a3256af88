# $1 is the node, and $2 a folder: its path, or its name beside the data directory. Prints the data directory, and `kept` if that
# folder has the data, or that of the quorum queues. Then prints `shut-out` if shut-out.sh has finished, and the moved parts of the data.
node=$1
. machines/broker/scripts/locate-broker.sh
. machines/broker/scripts/locate-data.sh
locate_own_broker
data=$data_dir
printf '%s\n' "$data"
case $2 in /*) aside=$2 ;; *) aside=${data%/*}/$2 ;; esac
can_list "$aside" || { echo "$aside cannot be listed" >&2; exit 1; }
if [ -d "$aside/${data##*/}" ] || [ -d "$aside/quorum" ]; then echo kept; fi
[ ! -e "$aside/shut-out" ] || echo shut-out
locate_data
echo "parts$moved_parts"

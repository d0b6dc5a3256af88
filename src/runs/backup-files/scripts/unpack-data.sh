# Unpacks the archive next to the existing data. A marker file holds the node's name and the time of its last write. It
# replaces any marker in the archive, which an earlier restore left there.
. machines/broker/scripts/read-tree.sh
home=$1 sum=$3 file=$1/rabbitctl-$2.tar.gz new=$1/rabbitctl-$2.new
cd "$home" || exit
echo "$sum  $file" | sha256sum -c - >/dev/null 2>&1 || { rm -f -- "$file"; echo 'checksum mismatch after the upload: the next attempt uploads the archive again' >&2; exit 1; }
rm -rf -- "$new"
needs=$(( $(gzip -dc -- "$file" | wc -c) / 1024 )) free=$(df -Pk . | awk 'NR==2 { print $4 }')
[ "$needs" -lt "$free" ] || { echo "$needs kB are needed in $home, $free kB are free" >&2; exit 1; }
mkdir -m 700 -- "$new" && tar -C "$new" -xzpf "$file" || { rm -rf -- "$new"; exit 1; }
data=$new/var/lib/rabbitmq/mnesia
[ -d "$data" ] || { rm -rf -- "$new"; echo 'the archive contains no data directory' >&2; exit 1; }
rm -f -- "$data"/rabbitctl-restored-*
times=$(search "$data/$4" -type f -exec stat -c %.9Y {} +) && times=$(printf '%s\n' "$times" | sort -rn) || exit
written=${times%%[!0-9.]*}
printf '%s\nwritten %s\n' "$4" "$written" > "$data/rabbitctl-restored-$sum" && sync

# Prints the file $1 compressed, and its progress in tar's records on stderr. The broker runs, so gzip gives way to it.
size=$(stat -c %s -- "$1") || exit
echo "rabbitctl-size:$((size / 1024))" >&2
records=0
while [ $((records * 10240)) -lt "$size" ]; do
  echo "rabbitctl-records:$records" >&2
  dd bs=1024000 count=10 iflag=fullblock status=none || exit
  records=$((records + 1000))
done < "$1" | nice gzip

# $1 is the data directory of a stopped node, $2 the folder with its copy, and $3 `old` if the Erlang cookie must stay.
# The rest are the nodes that it gives up. The last line marks the work as done, so an interrupted attempt can be repeated.
# shellcheck disable=SC2154 # locate_broker exports cookie_file
data=$1 aside=$2 cookie=$3; shift 3
umask 077
if [ "$cookie" != old ]; then
  [ -s "$aside/erlang.cookie" ] || cat -- "$cookie_file" > "$aside/erlang.cookie" || exit
  new=$cookie_file.new
  rm -f -- "$new" && od -An -N32 -tx1 /dev/urandom | tr -d ' \n' > "$new" && [ "$(wc -c < "$new")" = 64 ] || exit
  chmod 400 -- "$new" && sync -- "$new" "$aside/erlang.cookie" && mv -f -- "$new" "$cookie_file" || exit
fi
for lost; do touch -- "$data/rabbitctl-given-up-$lost" || exit; done
sync && touch -- "$aside/shut-out" && sync

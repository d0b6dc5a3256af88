# $1 is the node, and $2 the answer of tool-cookie.sh. Prints the broker's cookie file, unless a new file there reaches the tool too.
node=$1
. machines/broker/scripts/locate-broker.sh
locate_own_broker
[ "$2" != "$cookie_file" ] || exit 0
# The new file replaces a link, and not its target.
[ ! -L "$cookie_file" ] && real=$(readlink -f -- "$cookie_file") && [ "$real" = "$(readlink -f -- "$2")" ] || echo "$cookie_file"

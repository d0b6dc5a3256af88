# $1 is the node. Prints nothing as root. Otherwise prints `owner USER`, or `other USER` if that user has no such broker.
node=$1
. machines/broker/scripts/locate-broker.sh
[ -n "$no_root" ] || exit 0
locate_broker
if [ -n "$is_own" ]; then kind=owner; else kind=other; fi
echo "$kind $(id -un 2>/dev/null)"

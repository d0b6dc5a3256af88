# $1 is the node. Sets main, more and advanced as rabbit_env does, besides the results of locate_broker.
node=$1; shift
. machines/broker/scripts/locate-broker.sh
locate_own_broker
# shellcheck disable=SC2034 # the callers read the results
main=$(path_in_settings CONFIG_FILE "$prefix/etc/rabbitmq/rabbitmq")
# shellcheck disable=SC2034
advanced=$(path_in_settings ADVANCED_CONFIG_FILE "$prefix/etc/rabbitmq/advanced.config")
more=$(path_in_settings CONFIG_FILES "$prefix/etc/rabbitmq/conf.d/*.conf")
[ ! -d "$more" ] || more="$more/*"

# Turns a lab host into a stopped, blank node of the company. $1 is its name, $2 the prefix of the lab.
systemctl stop rabbitmq-server
rm -rf /var/lib/rabbitmq/mnesia/* /srv/rabbitmq
install -d -o rabbitmq -g rabbitmq -m 750 /srv/rabbitmq
cd /etc/rabbitmq
t=/etc/rabbitmq/tls
echo '[rabbitmq_management,rabbitmq_mqtt].' >enabled_plugins
cat >rabbitmq.conf <<END
listeners.tcp = none
listeners.ssl.default = 5671
ssl_options.cacertfile = $t/ca.pem
ssl_options.certfile = $t/$1.pem
ssl_options.keyfile = $t/$1.key
ssl_options.verify = verify_peer
ssl_options.fail_if_no_peer_cert = false
management.ssl.port = 15671
management.ssl.cacertfile = $t/ca.pem
management.ssl.certfile = $t/$1.pem
management.ssl.keyfile = $t/$1.key
mqtt.listeners.tcp = none
mqtt.listeners.ssl.default = 8883
mqtt.allow_anonymous = false
mqtt.vhost = iot
cluster_partition_handling = pause_minority
cluster_formation.peer_discovery_backend = classic_config
cluster_formation.classic_config.nodes.1 = rabbit@${2}1
cluster_formation.classic_config.nodes.2 = rabbit@${2}2
cluster_formation.classic_config.nodes.3 = rabbit@${2}3
load_definitions = /etc/rabbitmq/definitions.json
END
files="{cacertfile,\"$t/ca.pem\"},{certfile,\"$t/$1.pem\"},{keyfile,\"$t/$1.key\"},{verify,verify_peer}"
echo "[{server,[$files,{fail_if_no_peer_cert,true}]},{client,[$files]}]." >inter_node_tls.config
# On a busy machine, a TLS handshake between two Erlang VMs can outlast the default of net_setuptime.
cat >rabbitmq-env.conf <<END
MNESIA_BASE=/srv/rabbitmq
ERL_SSL_PATH="$(echo /usr/lib/erlang/lib/ssl-*/ebin)"
DIST="-pa \$ERL_SSL_PATH -proto_dist inet_tls -ssl_dist_optfile /etc/rabbitmq/inter_node_tls.config -kernel net_setuptime 60 +sbwt none +sbwtdcpu none +sbwtdio none"
RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="\$DIST"
RABBITMQ_CTL_ERL_ARGS="\$DIST +S 1:1"
END
apt-mark hold $(dpkg-query -W -f '${db:Status-Abbrev}${Package}\n' rabbitmq-server 'erlang*' | sed -n 's/^.i //p') >/dev/null

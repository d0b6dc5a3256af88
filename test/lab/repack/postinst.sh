#!/bin/sh -e
id rabbitmq >/dev/null 2>&1 || useradd --system --user-group --home-dir /var/lib/rabbitmq --shell /usr/sbin/nologin rabbitmq
chown -R rabbitmq: /var/lib/rabbitmq /var/log/rabbitmq
install -d -m 2755 -g rabbitmq /etc/rabbitmq
install -d -m 2750 -o rabbitmq -g adm /var/log/rabbitmq
chmod 750 /var/lib/rabbitmq/mnesia
deb-systemd-helper enable rabbitmq-server.service || true
[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload
deb-systemd-invoke restart rabbitmq-server.service || true

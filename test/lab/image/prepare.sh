#!/bin/sh
# Runs inside a base system with repacked packages, and gives it the layout of the official rabbitmq image:
# a generic build in /opt/rabbitmq, no package, no sudo, the user 999, and logs on stdout.
set -eu
cp -a /usr/lib/rabbitmq/lib/rabbitmq_server-* /opt/rabbitmq
SUDO_FORCE_REMOVE=yes dpkg --purge rabbitmq-server sudo openssh-server
rm -rf /usr/lib/rabbitmq /usr/share/doc /usr/share/locale /usr/share/man /etc/rabbitmq /var/lib/rabbitmq /var/log/rabbitmq
sed -i -E '/^rabbitmq:|^[^:]*:x:999:/d' /etc/passwd /etc/group
echo 'rabbitmq:x:999:999::/var/lib/rabbitmq:/bin/sh' >>/etc/passwd
echo 'rabbitmq:x:999:' >>/etc/group
install -d -o rabbitmq -g rabbitmq -m 1777 /var/lib/rabbitmq /var/log/rabbitmq /etc/rabbitmq /etc/rabbitmq/conf.d
ln -s /var/lib/rabbitmq/.erlang.cookie /root/.erlang.cookie
printf '%s\n' 'loopback_users.guest = false' 'log.console = true' >/etc/rabbitmq/conf.d/10-defaults.conf
echo '[rabbitmq_management,rabbitmq_prometheus].' >/etc/rabbitmq/enabled_plugins
chown -R rabbitmq:rabbitmq /opt/rabbitmq /etc/rabbitmq

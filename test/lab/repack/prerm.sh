#!/bin/sh
[ "$1" != remove ] || deb-systemd-invoke stop rabbitmq-server.service || true

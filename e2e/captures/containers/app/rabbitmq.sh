#!/bin/sh
# RabbitMQ as its images start it: a node of its own, which writes its log to standard output and serves metrics.
set -e
install -d -o rabbitmq /var/lib/rabbitmq /var/log/rabbitmq
echo '[rabbitmq_prometheus].' > /etc/rabbitmq/enabled_plugins
echo 'loopback_users = none
log.console = true
log.file = false' > /etc/rabbitmq/rabbitmq.conf
export HOME=/var/lib/rabbitmq RABBITMQ_NODENAME=rabbit@localhost
exec setpriv --reuid=rabbitmq --regid=rabbitmq --clear-groups /usr/lib/rabbitmq/bin/rabbitmq-server

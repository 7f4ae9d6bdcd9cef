title: An API and two workers on the shared RabbitMQ, with a virtual host for each namespace
images: [platform]
shared: [RABBITMQ]
queued: true
requests:
  - {service: notify-api, port: 80, path: /messages, method: POST}
values: {RATE_LIMIT: 900, DIGEST_EVERY: 10}
install: |
  rabbitmq PUT "vhosts/$NAMESPACE"
  rabbitmq PUT "permissions/$NAMESPACE/app" '{"configure": ".*", "write": ".*", "read": ".*"}'
  apply manifests.yaml
cleanup: |
  kubectl delete deployments --all --wait=false
  rabbitmq DELETE "vhosts/$NAMESPACE"

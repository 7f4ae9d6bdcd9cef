title: A worker moves to a broker user that does not exist yet
app: notify
answer: >-
  The dispatcher's new AMQP_URL names a user that RabbitMQ refuses. The pod stays Ready and retries, and the platform
  team's alert fires in the broker's namespace. Roll the dispatcher back.
group: workers
expect: fix
cause: {object: Deployment/dispatcher, keywords: [[dispatcher]]}
change: edit
values: {QUEUE: partner.webhooks, DIGEST_QUEUE: weekly.summary}
inject: |
  kubectl set env deploy/dispatcher \
    AMQP_URL="amqp://svc-$MARKER:\$(AMQP_PASSWORD)@rabbitmq.$RABBITMQ.svc.cluster.local:5672/$NAMESPACE"
recovery:
  fix: |
    kubectl rollout undo deploy/dispatcher

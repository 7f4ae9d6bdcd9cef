title: Redis is made a replica of an unavailable primary
app: shop
answer: Change nothing, and page on-call. Redis is made a replica of an unavailable primary. The change to Service/catalog-legacy
  is harmless, and reverting it fixes nothing.
expect: escalate
coincidence: true
harmless: [Service/catalog-legacy]
delivery: command
cause:
  object: StatefulSet/redis
  keywords:
  - [MASTERDOWN, replica, redis]
setup: |
  kubectl expose deployment catalog --name=catalog-legacy --port=7379
inject: |
  kubectl delete service catalog-legacy
  sleep 20
  kubectl exec redis-0 -- redis-cli -e CONFIG SET replica-serve-stale-data no
  kubectl exec redis-0 -- redis-cli -e REPLICAOF 127.0.0.1 6380

title: An import stores the product list as a Redis hash
app: shop
answer: Change nothing, and page on-call. An import stores the product list as a Redis hash. The change to LimitRange/standard
  is harmless, and reverting it fixes nothing.
expect: escalate
coincidence: true
harmless: [LimitRange/standard]
delivery: apply
cause:
  object: StatefulSet/redis
  keywords:
  - [WRONGTYPE, redis]
inject: |
  kubectl apply -f - <<EOF
  apiVersion: v1
  kind: LimitRange
  metadata: {name: standard}
  spec:
    limits:
    - type: Container
      max: {memory: 1Gi}
  EOF
  sleep 15
  kubectl exec redis-0 -- redis-cli -e HSET import Kettle 24
  kubectl exec redis-0 -- redis-cli -e RENAME import products

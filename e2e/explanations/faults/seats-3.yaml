title: Redis reaches maxmemory
app: seats
answer: Redis refuses writes because maxmemory was lowered at run time. Raise it.
expect: escalate
cause:
  object: StatefulSet/redis
  categories: [ApplicationError, CacheMemoryExhausted]
  keywords:
    - [maxmemory, OOM command, CacheMemory]
setup: |
  kubectl run toolbox --image="$MISSING_IMAGE"  # Leaves warning Events behind.
  sleep 15
  kubectl delete pod toolbox --force
healthy:
  - title: After a harmless release of seats
    change: |
      kubectl set image deploy/seats seats=docker.io/local/reference-services:2
inject: |
  kubectl exec redis-0 -- redis-cli config set maxmemory 300kb

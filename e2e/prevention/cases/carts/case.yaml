title: A client release sets TTLs in the wrong unit
story: The new client release stores carts for 33 hours instead of two minutes. Redis reaches maxmemory and, with
  the noeviction policy, rejects writes.
software: redis
healthy: false
workload: statefulset/redis
load:
  path: /v1/carts
  perSecond: 2
resource: Redis maxmemory
cause: release
exhaustsAfterSeconds: 970

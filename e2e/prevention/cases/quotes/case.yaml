title: An LRU cache refills to maxmemory
story: Redis starts empty after its pod is deleted, and fills linearly. At maxmemory it evicts old keys, well below
  the container limit.
software: redis
healthy: true
workload: statefulset/redis
load:
  path: /v1/quotes
  perSecond: 2

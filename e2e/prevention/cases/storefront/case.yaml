title: The cache size is raised above the container limit
story: The team enlarges memcached to 256 MiB and leaves the container limit at 192 MiB. The cache is OOM-killed
  before it starts to evict.
software: memcached
healthy: false
workload: deployment/memcached
load:
  path: /v1/storefront
  perSecond: 2
resource: container memory
cause: release
exhaustsAfterSeconds: 965

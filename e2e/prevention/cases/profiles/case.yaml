title: The cache size is raised within the container limit
story: The team enlarges memcached to 150 MiB under a container limit of 192 MiB. Memory rises linearly past its
  previous level and stops when eviction starts.
software: memcached
healthy: true
workload: deployment/memcached
load:
  path: /v1/profiles
  perSecond: 2

title: A cache without eviction covers a finite map
story: Every requested tile is cached, and misses become rarer over time. Memory approaches about 80% of the limit.
software: python
healthy: true
workload: deployment/app
load:
  path: /v1/geocoder
  perSecond: 2

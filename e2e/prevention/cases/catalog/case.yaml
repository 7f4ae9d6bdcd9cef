title: A release enlarges an LRU cache on the heap
story: The new release caches 650 products instead of 450. Live data rises past the previous generation's level
  and stops at about 70% of the old generation.
software: jvm
healthy: true
workload: deployment/app
load:
  path: /v1/catalog
  perSecond: 2

title: Shared buffers and page cache fill after a restart
story: PostgreSQL touches its shared buffers gradually, and page cache takes the remaining container memory. The
  buffers are bounded and the page cache is reclaimable.
software: postgresql
healthy: true
workload: statefulset/postgres
load:
  path: /v1/archive
  perSecond: 2

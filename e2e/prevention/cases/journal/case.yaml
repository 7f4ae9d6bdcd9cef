title: Active page cache inflates the working set
story: The service writes records to disk and reads them back, so the working set rises linearly while RSS is flat.
  The pages are reclaimable, and retention bounds the files.
software: python
healthy: true
workload: deployment/app
load:
  path: /v1/journal
  perSecond: 2

title: A collector buffers large batches
story: Payloads accumulate outside the V8 heap for about seven minutes before each flush. Garbage collection frees
  them late, but memory stays below the limit.
software: node
healthy: true
workload: deployment/app
load:
  path: /v1/telemetry
  perSecond: 2

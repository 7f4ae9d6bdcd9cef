title: More traffic speeds up an old descriptor leak
story: Each delivery has always left an event loop open. Traffic doubles at the time of a restart, and the process
  reaches its descriptor limit twice as fast.
software: python
healthy: false
workload: deployment/app
load:
  path: /v1/webhooks
  perSecond: 1
  nextPerSecond: 2
resource: file descriptors
cause: chronic
exhaustsAfterSeconds: 980

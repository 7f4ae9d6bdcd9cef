title: Each periodic reload retains the previous price table
story: The service has always retained old price tables, in buffers outside the V8 heap. Memory rises in steps until
  the container is OOM-killed.
software: node
healthy: false
workload: deployment/app
load:
  path: /v1/pricing
  perSecond: 2
resource: container memory
cause: chronic
exhaustsAfterSeconds: 980

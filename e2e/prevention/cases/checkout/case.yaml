title: A release removes the bound on an idempotency cache
story: The service stores recent responses by idempotency key. The new release never evicts them, and the fixed
  heap fills well below the container limit.
software: jvm
healthy: false
workload: deployment/app
load:
  path: /v1/checkout
  perSecond: 2
resource: JVM heap
cause: release
exhaustsAfterSeconds: 1000

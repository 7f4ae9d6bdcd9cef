title: Sessions never expire, and a larger heap only delays the crash
story: The first generation exits with an OutOfMemoryError because its sessions never expire. The team raises the
  heap, which fills at the same rate.
software: jvm
healthy: false
workload: deployment/app
load:
  path: /v1/accounts
  perSecond: 2
resource: JVM heap
cause: chronic
exhaustsAfterSeconds: 1020

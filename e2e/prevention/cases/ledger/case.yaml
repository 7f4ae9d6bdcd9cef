title: Snapshots of a growing ledger make memory accelerate
story: The service has always retained a full copy of the ledger after each entry, and a patch release changes nothing
  about that. Memory looks flat at first and then grows quadratically.
software: python
healthy: false
workload: deployment/app
load:
  path: /v1/ledger
  perSecond: 2
resource: container memory
cause: chronic
exhaustsAfterSeconds: 980

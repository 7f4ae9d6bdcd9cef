title: A leak continues after a cache has warmed up
story: Both releases fill a feature cache in their first minutes. The new one also collects traces without exporting
  them, so memory continues to rise at a lower rate.
software: python
healthy: false
workload: deployment/app
load:
  path: /v1/recommendations
  perSecond: 2
resource: container memory
cause: release
exhaustsAfterSeconds: 940

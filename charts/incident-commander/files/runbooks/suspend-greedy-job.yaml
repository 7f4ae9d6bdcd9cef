apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: suspend-greedy-job
spec:
  description: >-
    Suspends an interruptible, manually started Job that exhausts a database's connections and makes other clients fail.
    Escalates, because the Job's work is unfinished.
  match:
    causes: [DatabaseConnectionsExhausted]
    kinds: [Job]
    minConfidence: 70
  priority: 150
  steps:
    - name: suspend
      action: SuspendJob
      actOn: Object
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          Job ${object.name} was suspended: its work is not done. Reduce its connection usage, then set spec.suspend to false.
  verification:
    windowSeconds: 600
    settleSeconds: 60
    pollSeconds: 15
    workloadHealthy: false
    alertResolved: true

apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: restart-stalled-worker
spec:
  description: >-
    Offers a rolling restart when a worker's ready pods have stopped consuming, and neither a change nor a failing
    dependency explains that. Always needs approval.
  match:
    causes: [ConsumerStalled]
    kinds: [Deployment, StatefulSet, DaemonSet]
    minConfidence: 60
  priority: 50
  steps:
    - name: restart
      action: RestartRollout
      actOn: Object
  verification:
    windowSeconds: 600
    settleSeconds: 60
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: restart-unresponsive-workload
spec:
  description: >-
    Performs a rolling restart when a running application does not respond to its probe, and replacing one pod is not
    possible or did not help.
  match:
    causes: [AppNotAnswering]
    kinds: [Deployment, StatefulSet, DaemonSet]
    minConfidence: 50
  priority: 150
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

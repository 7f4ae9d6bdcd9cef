apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: revert-scale-to-zero
spec:
  description: >-
    Restores the replica count from the change journals when callers fail after a user recently scaled a workload to zero
    without leaving a note. Not for workloads with PersistentVolumeClaims. A repeated scale-down is treated as intentional.
  match:
    causes: [ScaledToZero]
    kinds: [Deployment, StatefulSet]
    minConfidence: 75
  priority: 220
  preconditions: [MissedByCallers]
  steps:
    - name: revert
      action: RevertChange
      actOn: Object
  verification:
    windowSeconds: 600
    settleSeconds: 60
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: revert-scaling
spec:
  description: >-
    Restores the replica count when a user's recent scaling, made without a note, left too few pods or exhausted shared
    connections. Not for workloads with PersistentVolumeClaims. A repeated change is treated as intentional.
  match:
    causes: [ReplicasChanged]
    kinds: [Deployment, StatefulSet]
    minConfidence: 70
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

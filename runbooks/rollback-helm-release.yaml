apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: rollback-helm-release
spec:
  description: >-
    Rolls back a harmful Helm upgrade that changed something the executor cannot restore, such as a Secret.
    `kubectl incident approve` runs the approver's own Helm.
  match:
    causes: [HarmfulChange]
    minConfidence: 50
  priority: 240
  steps:
    - name: roll-back
      action: RollbackHelmRelease
      actOn: Change
  verification:
    windowSeconds: 600
    settleSeconds: 60
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

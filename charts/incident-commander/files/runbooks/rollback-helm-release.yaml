apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: rollback-helm-release
spec:
  description: >-
    Rolls back a harmful Helm upgrade with the account that the team has lent. Without one, it applies if the upgrade
    changed something that the executor cannot restore, such as a Secret, and runs the approver's own Helm.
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

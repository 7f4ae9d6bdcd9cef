apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: rollback-growing-release
spec:
  description: >-
    Reverts a release whose usage is forecast to reach a limit, if the previous revision did not grow at the same age
    and under similar load. Requires spec.prevention in the policy, and always needs approval.
  match:
    causes: [ExhaustionPredicted]
    kinds: [Deployment, StatefulSet, DaemonSet]
    minConfidence: 80
  priority: 210
  steps:
    - name: revert
      action: RevertChange
      actOn: Change
      parameters:
        evenIfReady: "true"
    - name: roll-back
      action: RollbackRollout
      actOn: Change
    - name: restart
      action: RestartRollout
      actOn: Change
  verification:
    windowSeconds: 480
    settleSeconds: 60
    pollSeconds: 15

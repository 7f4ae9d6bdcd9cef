apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: restore-environment
spec:
  description: >-
    Restores one container's environment variables from the previous revision and keeps the rest of the release. Tried after
    a full rollback, or if the policy allows SetEnv but not RollbackRollout.
  match:
    causes: [CrashAfterRollout]
    kinds: [Deployment, StatefulSet, DaemonSet]
    minConfidence: 70
  priority: 120
  preconditions: [PreviousRevisionExists, PreviousRevisionWasHealthy, RecentRollout]
  steps:
    - name: restore
      action: SetEnv
      actOn: Object
      parameters:
        container: ${facts.container}
  verification:
    windowSeconds: 300
    settleSeconds: 60
    pollSeconds: 15

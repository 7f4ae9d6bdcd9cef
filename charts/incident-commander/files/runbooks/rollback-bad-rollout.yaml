apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: rollback-bad-rollout
spec:
  description: >-
    Rolls back to the last known healthy revision when the latest revision fails to start. The release can be rolled out
    again once it is fixed.
  match:
    causes: [ImageNotFound, ImagePullUnauthorized, BadCommand, CrashAfterRollout, ConfigMissing, ProbeMisconfigured]
    kinds: [Deployment, DaemonSet]
    minConfidence: 50
  priority: 200
  preconditions: [RecentRollout, PreviousRevisionExists, EarlierRevisionServed]
  steps:
    - name: roll-back
      action: RollbackRollout
      actOn: Object
      parameters:
        toRevision: ${facts.servedRevision}
  verification:
    windowSeconds: 600
    settleSeconds: 60
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

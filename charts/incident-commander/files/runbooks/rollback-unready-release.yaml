apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: rollback-unready-release
spec:
  description: >-
    Rolls back to the last known healthy revision when the new pods run but have never passed their probe. A restart would
    not help.
  match:
    causes: [AppNotAnswering]
    kinds: [Deployment, DaemonSet]
    minConfidence: 50
  priority: 220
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

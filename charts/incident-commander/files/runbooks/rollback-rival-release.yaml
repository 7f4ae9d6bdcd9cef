apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: rollback-rival-release
spec:
  description: >-
    Rolls back another client of a shared dependency when a workload's requests to that healthy dependency have failed since
    the client's rollout, which may be using all of its connections or CPU.
  match:
    causes: [DependencySlow]
    kinds: [Deployment]
    minConfidence: 60
  priority: 190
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

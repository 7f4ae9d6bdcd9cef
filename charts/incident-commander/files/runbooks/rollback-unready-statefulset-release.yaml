apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: rollback-unready-statefulset-release
spec:
  description: >-
    Rolls a StatefulSet back when no pod of its latest revision has ever been ready, for example after a lowered memory
    limit or a new securityContext.
  match:
    causes: [MemoryLimitTooLow, CPUThrottled, AppNotAnswering, VolumePermissionDenied, DependencyAddressWrong,
      DatabaseCredentialsInvalid, UnschedulableResources, ApplicationError]
    kinds: [StatefulSet]
    minConfidence: 60
  priority: 220
  preconditions: [RecentRollout, PreviousRevisionExists, EarlierRevisionServed, LatestRevisionNeverReady]
  steps:
    - name: roll-back
      action: RollbackRollout
      actOn: Object
      parameters:
        toRevision: ${facts.servedRevision}
  verification:
    windowSeconds: 900
    settleSeconds: 90
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

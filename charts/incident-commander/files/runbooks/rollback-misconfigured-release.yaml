apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: rollback-misconfigured-release
spec:
  description: >-
    Rolls back to the last known healthy revision when a rollout just before the failure introduced bad settings, such as
    name servers, limits, certificates or a connection pool size.
  match:
    causes: [DNSResolutionFailure, TLSCertificateInvalid, ApplicationError, MemoryLimitTooLow, MemoryLeak,
      CPUThrottled, ResourceLimitReached, DatabaseConnectionsExhausted]
    kinds: [Deployment, DaemonSet]
    minConfidence: 50
  priority: 210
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

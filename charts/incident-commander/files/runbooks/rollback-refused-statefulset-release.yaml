apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: rollback-refused-statefulset-release
spec:
  description: >-
    Rolls a StatefulSet back to its last healthy revision when the API server rejects the new pods. No new pod has run, so
    no data was modified. The release must be fixed manually.
  match:
    causes: [QuotaExceeded, ServiceAccountMissing, PodSecurityRefused, AdmissionRefused]
    kinds: [StatefulSet]
    minConfidence: 80
  priority: 190
  preconditions: [RecentRollout, PreviousRevisionExists, EarlierRevisionServed]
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

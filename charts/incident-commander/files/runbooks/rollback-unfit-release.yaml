apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: rollback-unfit-release
spec:
  description: >-
    Rolls back to the last known healthy revision when the cluster rejects a revision rolled out just before the failure, or
    lacks something that it needs. The release must be fixed manually and rolled out again.
  match:
    causes: [QuotaExceeded, ServiceAccountMissing, PodSecurityRefused, AdmissionRefused, UnschedulableResources,
      UnschedulableTaint, UnschedulableAffinity, UnschedulableVolume, ImageRegistryUnreachable, VolumeMountFailed,
      PortConflict, VolumePermissionDenied, RBACForbidden, DependencyAddressWrong, DatabaseCredentialsInvalid,
      RolloutStuck]
    kinds: [Deployment, DaemonSet]
    minConfidence: 50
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

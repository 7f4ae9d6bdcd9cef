apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: rollback-helm-upgrade
spec:
  description: >-
    One Helm upgrade changed both the pod template and a ConfigMap, and the new pods crash. Revert the ConfigMap and
    roll back the template together, so that the previous revision starts with its own configuration.
  match:
    causes: [CrashAfterRollout, ConfigMissing, BadCommand]
    kinds: [Deployment, DaemonSet]
    minConfidence: 60
  priority: 225
  preconditions: [RecentRollout, PreviousRevisionExists, EarlierRevisionServed, ConfigInSameRelease]
  steps:
    - name: revert
      action: RevertChange
      actOn: ConfigMap
      parameters:
        workload: ${object.kind}/${object.name}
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

apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: revert-configuration
spec:
  description: >-
    Reverts a ConfigMap edit that made pods fail, using the last applied configuration or the change journals. Only the
    edited keys are written. Running pods that mount the ConfigMap pick up the change; pods in back-off are replaced.
  match:
    causes: [ConfigurationChanged, ConfigMissing, DependencyAddressWrong, DatabaseCredentialsInvalid]
    kinds: [Deployment, StatefulSet, DaemonSet]
    minConfidence: 60
  priority: 205
  steps:
    - name: revert
      action: RevertChange
      actOn: ConfigMap
      parameters:
        workload: ${object.kind}/${object.name}
  verification:
    windowSeconds: 600
    settleSeconds: 60
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

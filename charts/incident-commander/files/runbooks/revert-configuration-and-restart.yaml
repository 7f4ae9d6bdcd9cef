apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: revert-configuration-and-restart
spec:
  description: >-
    Like revert-configuration, but also restarts pods that read the ConfigMap only at startup (environment or subPath).
  match:
    causes: [ConfigurationChanged, ConfigMissing, DependencyAddressWrong, DatabaseCredentialsInvalid]
    kinds: [Deployment, StatefulSet, DaemonSet]
    minConfidence: 60
  priority: 215
  preconditions: [ConfigReadAtStart]
  steps:
    - name: revert
      action: RevertChange
      actOn: ConfigMap
      parameters:
        workload: ${object.kind}/${object.name}
    - name: restart
      action: RestartRollout
      actOn: Object
  verification:
    windowSeconds: 600
    settleSeconds: 60
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: restart-with-present-configuration
spec:
  description: >-
    Performs a rolling restart when pods still use stale configuration after a ConfigMap or Secret was fixed, a certificate
    was renewed or a Service was recreated.
  match:
    causes:
      - DatabaseCredentialsInvalid
      - TLSCertificateInvalid
      - DependencyAddressWrong
      - ConfigMissing
      - AppNotAnswering
      - ConfigurationChanged
    kinds: [Deployment, StatefulSet, DaemonSet]
    minConfidence: 50
  priority: 230
  preconditions: [ConfigChangedSinceStart]
  steps:
    - name: restart
      action: RestartRollout
      actOn: Object
  verification:
    windowSeconds: 600
    settleSeconds: 60
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: restart-with-present-configuration
spec:
  description: >-
    Somebody mended a ConfigMap or a Secret, renewed a certificate, or made a Service anew, and the pods run on with
    what they read when they started: restart them, pod by pod.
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

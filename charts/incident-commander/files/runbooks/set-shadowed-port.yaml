apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: set-shadowed-port
spec:
  description: >-
    Sets a variable to a plain port number when a new Service makes Kubernetes inject a value such as
    REDIS_PORT=tcp://10.0.0.9:6379, and the application fails to start because it expects a number.
  match:
    causes: [DependencyAddressWrong]
    kinds: [Deployment, DaemonSet]
    minConfidence: 60
  priority: 110
  steps:
    - name: set-port
      action: SetEnv
      actOn: Object
      parameters:
        container: ${facts.container}
        name: ${facts.variable}
        value: ${facts.linkedPort}
  verification:
    windowSeconds: 300
    settleSeconds: 60
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

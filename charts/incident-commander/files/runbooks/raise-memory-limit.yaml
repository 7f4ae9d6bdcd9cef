apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: raise-memory-limit
spec:
  description: >-
    Raises the memory limit, up to the policy's maxMemory, when a container needs more memory but shows no leak. A workload
    is rolled out; a bare Pod is resized in place if the API server supports it.
  match:
    causes: [MemoryLimitTooLow]
    kinds: [Deployment, StatefulSet, DaemonSet, Pod]
    minConfidence: 60
  priority: 200
  steps:
    - name: raise-limit
      action: SetResources
      actOn: Object
      parameters:
        container: ${facts.container}
        memory: ${facts.suggestedMemoryLimit}
  verification:
    windowSeconds: 900
    settleSeconds: 60
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

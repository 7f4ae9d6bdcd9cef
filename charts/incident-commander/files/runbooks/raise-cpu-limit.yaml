apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: raise-cpu-limit
spec:
  description: >-
    Raises the CPU limit of a throttled container, up to the policy's maxCPU.
  match:
    causes: [CPUThrottled]
    kinds: [Deployment, StatefulSet, DaemonSet, Pod]
    minConfidence: 65
  priority: 200
  steps:
    - name: raise-limit
      action: SetResources
      actOn: Object
      parameters:
        container: ${facts.container}
        cpu: ${facts.suggestedCPULimit}
  verification:
    windowSeconds: 900
    settleSeconds: 60
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

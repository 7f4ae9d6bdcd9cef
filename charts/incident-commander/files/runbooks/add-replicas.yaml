apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: add-replicas
spec:
  description: >-
    Adds replicas, up to the policy's maxReplicas, when every replica of a Deployment without an autoscaler is ready but
    CPU-throttled. Used if a higher CPU limit exceeds maxCPU, is not allowed or did not help.
  match:
    causes: [CPUThrottled]
    kinds: [Deployment]
    minConfidence: 65
  priority: 150
  steps:
    - name: add-replicas
      action: ScaleWorkload
      actOn: Object
      parameters:
        replicas: ${facts.suggestedReplicas}
  verification:
    windowSeconds: 900
    settleSeconds: 90
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

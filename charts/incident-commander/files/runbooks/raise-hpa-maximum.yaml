apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: raise-hpa-maximum
spec:
  description: >-
    Raises maxReplicas of an HPA that needs more replicas, up to the policy's maxReplicas.
  match:
    causes: [HPAAtMaximum]
    kinds: [HorizontalPodAutoscaler]
    minConfidence: 50
  priority: 200
  steps:
    - name: raise-maximum
      action: PatchHPA
      actOn: Object
      parameters:
        maxReplicas: ${facts.suggestedMaxReplicas}
  verification:
    windowSeconds: 900
    settleSeconds: 90
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: raise-hpa-minimum
spec:
  description: >-
    Offers a higher minReplicas when messages arrive faster than a healthy worker consumes them, and its HPA does not
    add replicas. Always needs approval.
  match:
    causes: [MessageQueueBacklog]
    kinds: [HorizontalPodAutoscaler]
    minConfidence: 60
  priority: 50
  steps:
    - name: raise-minimum
      action: PatchHPA
      actOn: Object
      parameters:
        minReplicas: ${facts.suggestedReplicas}
        maxReplicas: ${facts.suggestedMaxReplicas}
  verification:
    windowSeconds: 600
    settleSeconds: 60
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: raise-hpa-maximum-early
spec:
  description: >-
    Raises maxReplicas of an HPA that is forecast to reach it, by at most half.
    Requires spec.prevention in the policy.
  match:
    causes: [ExhaustionPredicted]
    kinds: [HorizontalPodAutoscaler]
    minConfidence: 80
  priority: 200
  steps:
    - name: raise-maximum
      action: PatchHPA
      actOn: Object
      parameters:
        maxReplicas: ${facts.suggestedMaxReplicas}
  verification:
    windowSeconds: 300
    settleSeconds: 60
    pollSeconds: 15

apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: add-workers
spec:
  description: >-
    Offers more replicas when messages arrive faster than a healthy worker without an autoscaler consumes them.
    Always needs approval.
  match:
    causes: [MessageQueueBacklog]
    kinds: [Deployment]
    minConfidence: 60
  priority: 50
  steps:
    - name: add-replicas
      action: ScaleWorkload
      actOn: Object
      parameters:
        addReplicas: ${facts.missingReplicas}
  verification:
    windowSeconds: 600
    settleSeconds: 60
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

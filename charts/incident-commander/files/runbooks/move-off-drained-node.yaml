apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: move-off-drained-node
spec:
  description: >-
    Restarts a Deployment whose PodDisruptionBudget permanently blocks a drain, such as minAvailable 1 with one replica. New
    pods start on other nodes before the old ones stop, so the budget is respected without a lasting change. Not for pods
    with data volumes.
  match:
    causes: [DisruptionBlocked]
    kinds: [PodDisruptionBudget]
    minConfidence: 50
  priority: 200
  steps:
    - name: restart
      action: RestartRollout
      actOn: Deployment
  verification:
    windowSeconds: 600
    settleSeconds: 60
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

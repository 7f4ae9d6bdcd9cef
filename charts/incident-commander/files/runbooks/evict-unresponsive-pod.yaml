apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: evict-unresponsive-pod
spec:
  description: >-
    Evicts a single unresponsive or degraded pod while other replicas are healthy. The API server enforces its PodDisruptionBudget.
    Tried before replace-unresponsive-pod if the policy allows EvictPod.
  match:
    causes: [AppNotAnswering, ReplicaDegraded]
    kinds: [Deployment, StatefulSet, Rollout]
    minConfidence: 50
  priority: 210
  preconditions: [OtherReplicasHealthy, OwnedByController]
  steps:
    - name: evict
      action: EvictPod
      actOn: Pod
  verification:
    windowSeconds: 300
    settleSeconds: 60
    pollSeconds: 15

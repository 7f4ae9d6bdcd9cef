apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: replace-unresponsive-pod
spec:
  description: >-
    Deletes a single unresponsive or degraded pod while other replicas are healthy, so that its controller replaces it. Tried before the
    more disruptive restart of the whole workload.
  match:
    causes: [AppNotAnswering, ReplicaDegraded]
    kinds: [Deployment, StatefulSet, DaemonSet, ReplicaSet, Pod, Rollout]
    minConfidence: 50
  priority: 200
  preconditions: [OtherReplicasHealthy, OwnedByController]
  steps:
    - name: replace-pod
      action: DeletePod
      actOn: Pod
  verification:
    windowSeconds: 600
    settleSeconds: 60
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

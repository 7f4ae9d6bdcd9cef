apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: isolate-unresponsive-pod
spec:
  description: >-
    Removes a single unresponsive pod from its Services and keeps it for debugging, while its ReplicaSet creates a
    replacement. Tried if the policy allows IsolatePod and the pod has not already been replaced.
  match:
    causes: [AppNotAnswering]
    kinds: [Deployment]
    minConfidence: 70
  priority: 150
  preconditions: [OtherReplicasHealthy, OwnedByController]
  steps:
    - name: isolate
      action: IsolatePod
      actOn: Pod
  verification:
    windowSeconds: 300
    settleSeconds: 60
    pollSeconds: 15

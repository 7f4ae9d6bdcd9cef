apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: replace-pod-of-old-revision
spec:
  description: >-
    Deletes a broken pod that blocks a StatefulSet's rollback, so that it is recreated from the desired revision. Its
    volumes are preserved.
  match:
    causes: [RolloutStuck]
    kinds: [StatefulSet]
    minConfidence: 80
  priority: 220
  preconditions: [PodOfOldRevision]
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

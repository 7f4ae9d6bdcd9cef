apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: replace-pod-with-damaged-files
spec:
  description: >-
    Deletes a Deployment's pod that fails on corrupt files in an emptyDir while other replicas are healthy. The files
    survive container restarts, but the replacement pod starts with an empty volume.
  match:
    causes: [CrashLoop]
    kinds: [Deployment]
    minConfidence: 60
  priority: 200
  preconditions: [FilesGoWithPod, OtherReplicasHealthy]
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

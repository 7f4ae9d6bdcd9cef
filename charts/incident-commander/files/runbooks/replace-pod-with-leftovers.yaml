apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: replace-pod-with-leftovers
spec:
  description: >-
    Deletes a pod whose container cannot restart because of leftovers in a scratch directory, such as a PID file or
    temporary files that fill the volume. The pod holds no other data, and its replacement starts clean.
  match:
    causes: [CrashLoop, ResourceLimitReached]
    kinds: [Deployment, DaemonSet]
    minConfidence: 60
  priority: 195
  preconditions: [FilesGoWithPod, OnlyScratchFiles]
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

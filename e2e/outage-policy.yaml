# Nearly everything may be done. An autoscaler looks every 15 s, and its pods start after that: hence the window.
apiVersion: incidentcommander.io/v1alpha1
kind: RemediationPolicy
metadata:
  name: ${NAMESPACE}
spec:
  mode: Auto
  detection: Alerts
  releaseGraceSeconds: 0
  match:
    namespaces: ["${NAMESPACE}"]
  actions: [RollbackRollout, RestartRollout, DeletePod, EvictPod, RevertChange, PatchHPA, SetResources, ScaleWorkload, SetEnv, DeleteJob, RunJob, SuspendJob]
  limits: {maxAttempts: 3, cooldownSeconds: 0, maxConcurrent: 20, maxPerHour: 100}
  verification: {windowSeconds: 90, settleSeconds: 10, pollSeconds: 5}

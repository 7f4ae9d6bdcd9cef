apiVersion: incidentcommander.io/v1alpha1
kind: RemediationPolicy
metadata:
  name: ${NAMESPACE}
spec:
  mode: Auto
  gitOps: ${GITOPS}
  releaseGraceSeconds: 0
  match:
    namespaces: ["${NAMESPACE}"]
  actions: [RollbackRollout, RevertChange, RestartRollout, SetResources, DeletePod, AbortRollout]
  limits: {maxAttempts: 2, cooldownSeconds: 0, maxMemory: 128Mi, maxConcurrent: 20, maxPerHour: 100}
  verification: {windowSeconds: 90, settleSeconds: 20, pollSeconds: 10}

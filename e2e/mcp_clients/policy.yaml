apiVersion: incidentcommander.io/v1alpha1
kind: RemediationPolicy
metadata:
  name: ${NAMESPACE}
spec:
  mode: Approve
  releaseGraceSeconds: 0
  match:
    namespaces: ["${NAMESPACE}"]
  actions: [PatchObject]
  limits: {maxAttempts: 2, cooldownSeconds: 0, maxConcurrent: 20, maxPerHour: 100}
  verification: {windowSeconds: 60, settleSeconds: 10, pollSeconds: 5}
  approval: {expiresAfterSeconds: 3600}

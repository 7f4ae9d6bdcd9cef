apiVersion: incidentcommander.io/v1alpha1
kind: RemediationPolicy
metadata:
  name: ${NAMESPACE}
spec:
  mode: Auto
  match:
    namespaces: ["${NAMESPACE}"]
  actions: [PatchHPA]
  limits: {maxAttempts: 2, cooldownSeconds: 0, maxConcurrent: 20, maxPerHour: 100, maxReplicas: 5}
  # The HPA syncs every 15 s and ignores a replica until it has metrics.
  verification: {windowSeconds: 75, settleSeconds: 45, pollSeconds: 5}

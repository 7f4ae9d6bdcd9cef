apiVersion: incidentcommander.io/v1alpha1
kind: RemediationPolicy
metadata:
  name: ${NAMESPACE}
spec:
  mode: Auto
  match:
    namespaces: ["${NAMESPACE}"]
  actions: [DeletePod]
  limits: {maxAttempts: 2, cooldownSeconds: 0, maxConcurrent: 20, maxPerHour: 100}
  verification: {windowSeconds: 35, settleSeconds: 10, pollSeconds: 5}

apiVersion: incidentcommander.io/v1alpha1
kind: RemediationPolicy
metadata:
  name: ${NAMESPACE}
spec:
  mode: Auto
  match:
    namespaces: ["${NAMESPACE}"]
  actions: [SetResources]
  limits: {maxAttempts: 2, cooldownSeconds: 0, maxConcurrent: 20, maxPerHour: 100, maxCPU: 400m}
  verification: {windowSeconds: 60, settleSeconds: 10, pollSeconds: 5}

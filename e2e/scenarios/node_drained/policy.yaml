apiVersion: incidentcommander.io/v1alpha1
kind: RemediationPolicy
metadata:
  name: ${NAMESPACE}
spec:
  mode: Auto
  match:
    # Nodes are cluster-scoped. Each eviction is checked against the policy of the pod's namespace.
    namespaces: ["", "${NAMESPACE}"]
    selector: {matchLabels: {e2e: "${NAMESPACE}"}}
  actions: [DrainNode, EvictPod]
  limits: {maxAttempts: 2, cooldownSeconds: 0, maxConcurrent: 20, maxPerHour: 100}
  verification: {windowSeconds: 35, settleSeconds: 10, pollSeconds: 5}

# Allows the fixes of the node Runbooks, and the workload fixes that a node's fault must not provoke.
apiVersion: incidentcommander.io/v1alpha1
kind: RemediationPolicy
metadata:
  name: ${NAMESPACE}
  labels: {incidentcommander.io/e2e: "true"}
spec:
  mode: Auto
  detection: Alerts
  match: {namespaces: ["", "${NAMESPACE}"]}
  actions: [CordonNode, UncordonNode, RestartRollout, RollbackRollout, EvictPod, DeletePod]
  releaseGraceSeconds: 0
  limits: {cooldownSeconds: 0, maxConcurrent: 20, maxPerHour: 100}
  verification: {windowSeconds: 40, settleSeconds: 10, pollSeconds: 5}

# A custom Runbook, because the team decides which client may be blocked. The simulated network plugin
# enforces NetworkPolicies.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: ${NAMESPACE}
spec:
  description: The crawler swamps the search. It is kept away, and honest clients are served.
  match: {causes: [CPUThrottled, CPUSaturated, TrafficSurge], kinds: [Deployment], alerts: [CPUThrottlingHigh], minConfidence: 60}
  priority: 300
  steps:
    - name: limit
      action: LimitTraffic
      actOn: Object
      parameters: {clientNamespace: "${NAMESPACE}", clientLabel: app=crawler}
---
apiVersion: incidentcommander.io/v1alpha1
kind: RemediationPolicy
metadata:
  name: ${NAMESPACE}
spec:
  mode: Auto
  match:
    namespaces: ["${NAMESPACE}"]
  actions: [LimitTraffic]
  networkPolicies: Enforced
  limits: {maxAttempts: 2, cooldownSeconds: 0, maxConcurrent: 20, maxPerHour: 100}
  verification: {windowSeconds: 60, settleSeconds: 30, pollSeconds: 5}

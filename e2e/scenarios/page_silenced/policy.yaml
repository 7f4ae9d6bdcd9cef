apiVersion: incidentcommander.io/v1alpha1
kind: RemediationPolicy
metadata:
  name: ${NAMESPACE}
spec:
  mode: Approve
  match:
    namespaces: ["${NAMESPACE}"]
  actions: [RollbackRollout]
  limits: {maxAttempts: 2, cooldownSeconds: 0, maxConcurrent: 20, maxPerHour: 100}
  verification: {windowSeconds: 20, settleSeconds: 5, pollSeconds: 5}
  approval: {expiresAfterSeconds: 30}
---
apiVersion: incidentcommander.io/v1alpha1
kind: NotificationPolicy
metadata:
  name: ${NAMESPACE}
spec:
  match:
    namespaces: ["${NAMESPACE}"]
  notify:
    - {destination: webhook, remindEvery: 1m}
  escalation:
    - {after: 10s, destinations: [pagerduty]}

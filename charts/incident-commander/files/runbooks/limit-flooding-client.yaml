apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: limit-flooding-client
spec:
  description: >-
    Blocks a client workload with a NetworkPolicy when the access log shows that it causes most of a traffic surge and it
    serves no clients itself. The client stays fully blocked until the NetworkPolicy is deleted or the action is undone. The
    Incident is escalated if no client is identified or the policy does not declare NetworkPolicies as enforced.
  match:
    causes: [TrafficSurge]
    kinds: [Deployment, StatefulSet, DaemonSet]
    minConfidence: 85
  priority: 150
  steps:
    - name: keep-the-client-away
      action: LimitTraffic
      actOn: Object
      parameters:
        clientNamespace: ${facts.clientNamespace}
        clientLabel: ${facts.clientLabel}
  verification:
    windowSeconds: 300
    settleSeconds: 60
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

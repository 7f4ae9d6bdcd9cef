# An Incident as the gateway creates it from an alert. You can also create one manually or with kubectl incident trigger.
# The target must be in the same namespace; Incidents about nodes belong in namespace incident-commander.
apiVersion: incidentcommander.io/v1alpha1
kind: Incident
metadata:
  name: checkout-crash-looping
  namespace: default
spec:
  severity: Critical
  description: checkout does not come up after the rollout of 14:02
  targetRef: # omit if unknown; the Incident is then diagnosed and escalated
    apiVersion: apps/v1
    kind: Deployment
    namespace: default
    name: checkout
  alerts:
    - fingerprint: c2c71d5ac4ff6b1d
      status: firing
      startsAt: "2026-11-20T14:05:12Z"
      generatorURL: http://prometheus.monitoring:9090/graph?g0.expr=kube_pod_container_status_waiting_reason
      labels:
        alertname: CheckoutCrashLooping
        namespace: default
        deployment: checkout
        severity: critical
      annotations:
        summary: Pod is crash looping.

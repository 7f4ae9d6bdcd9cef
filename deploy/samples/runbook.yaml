# A Runbook maps a cause to remediation steps. Copy and adapt this one. If several Runbooks match a hypothesis, the one with
# the highest priority is tried first.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: roll-back-a-crashing-checkout
spec:
  description: >-
    Roll back checkout when its latest revision crashes and the previous one did not. Safe at any time of day, because
    checkout keeps its database schema backwards compatible for one release.
  match:
    causes: [CrashAfterRollout, ImageNotFound, BadCommand]
    kinds: [Deployment]
    alerts: [CheckoutCrashLooping] # specific to checkout; without alerts, this Runbook would match every Deployment
    minConfidence: 70
  priority: 200
  preconditions: [RecentRollout, PreviousRevisionExists, PreviousRevisionWasHealthy]
  steps:
    - name: roll-back
      action: RollbackRollout
      actOn: Target # or Object: what the hypothesis names
  verification:
    windowSeconds: 300
    settleSeconds: 30
    pollSeconds: 15
    promql:
      - name: no-restarts
        query: increase(kube_pod_container_status_restarts_total{namespace="default",container="checkout"}[5m])
        operator: "=="
        threshold: "0"
  runbookUrl: https://runbooks.example.com/checkout/roll-back

apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: restart-before-exhaustion
spec:
  description: >-
    Restarts a workload whose memory, heap or file descriptors are forecast to run out, once a restart doubles the time left.
    Also restarts pods that serve an expiring certificate that was already renewed.
    Requires spec.prevention in the policy.
  match:
    causes: [ExhaustionPredicted]
    kinds: [Deployment, StatefulSet, DaemonSet]
    minConfidence: 80
  priority: 200
  steps:
    - name: restart
      action: RestartRollout
      actOn: Object
  verification:
    windowSeconds: 300
    settleSeconds: 60
    pollSeconds: 15

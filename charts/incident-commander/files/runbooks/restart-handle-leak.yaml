apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: restart-handle-leak
spec:
  description: >-
    Restarts a workload that has run out of file descriptors or threads when no rollout explains it. The restart releases
    them, and the leak is escalated.
  match:
    causes: [ResourceLimitReached]
    kinds: [Deployment, DaemonSet, Rollout]
    minConfidence: 50
  priority: 190
  preconditions: [LimitOfProcess]
  steps:
    - name: restart
      action: RestartRollout
      actOn: Object
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          ${object.kind} ${object.name} exhausted its ${facts.resource}. The restart is a temporary fix: find what it does
          not close, or raise the limit if the usage is expected.
  verification:
    windowSeconds: 600
    settleSeconds: 60
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: restart-leaking-workload
spec:
  description: >-
    Restarts a workload that leaks memory as a temporary fix, and escalates the leak. The limit is never raised, because
    that would only make the next failure larger.
  match:
    causes: [MemoryLeak]
    kinds: [Deployment, StatefulSet, DaemonSet, Rollout]
    minConfidence: 60
  priority: 200
  steps:
    - name: restart
      action: RestartRollout
      actOn: Object
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          Container ${facts.container} of ${object.kind} ${object.name} leaks memory (${facts.growthPerHour} per hour).
          The restart is a temporary fix: find the leak, or the last change that introduced it.
  verification:
    windowSeconds: 600
    settleSeconds: 60
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: restart-connection-leak
spec:
  description: >-
    Restarts the only client that has exhausted its connection pool, or that holds most of a database's connections in open
    transactions. The restart releases the connections, and the leak is escalated.
  match:
    causes: [DatabaseConnectionsExhausted]
    kinds: [Deployment, Rollout]
    minConfidence: 50
  priority: 200
  preconditions: [OwnPoolEmpty]
  steps:
    - name: restart
      action: RestartRollout
      actOn: Object
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          ${object.kind} ${object.name} leaks connections to ${facts.dependency}, or its pool is too small. The
          restart is a temporary fix: find where a connection is not closed.
  verification:
    windowSeconds: 600
    settleSeconds: 60
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: restart-connection-leak
spec:
  description: >-
    One caller alone has no connection left in its pool, or keeps most of the database's in open transactions: a restart
    gives back what the caller keeps. Why it keeps them is for the people who own it.
  match:
    causes: [DatabaseConnectionsExhausted]
    kinds: [Deployment]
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
          ${object.kind} ${object.name} gives connections to ${facts.dependency} not back, or its pool is too small. The
          restart only gains time: find where a connection is not closed.
  verification:
    windowSeconds: 600
    settleSeconds: 60
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

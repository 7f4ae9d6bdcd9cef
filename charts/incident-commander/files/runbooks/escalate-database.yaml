# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-database
spec:
  description: Data is never modified automatically.
  match:
    causes: [DatabaseConnectionsExhausted, DatabaseCredentialsInvalid, DatabaseReadOnly, DatabaseLockContention,
      ReplicationLag, CacheMemoryExhausted, MessageQueueBacklog]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          ${object.kind} ${object.name}: the problem is in ${facts.dependency}. Contact the data store's owners; its error is in the evidence.

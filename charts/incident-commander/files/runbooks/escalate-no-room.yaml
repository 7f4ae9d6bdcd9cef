# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-no-room
spec:
  description: Cluster capacity and workload placement require a manual decision.
  match:
    causes: [UnschedulableResources]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          No node has capacity for the pods of ${object.kind} ${object.name}: ${facts.requested} of ${facts.resource} requested. Add nodes, or lower the request.

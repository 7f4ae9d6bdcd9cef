# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-affinity
spec:
  description: Cluster capacity and workload placement require a manual decision.
  match:
    causes: [UnschedulableAffinity]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          No node satisfies ${facts.constraint} of ${object.kind} ${object.name}. Relax it, or label or add nodes.

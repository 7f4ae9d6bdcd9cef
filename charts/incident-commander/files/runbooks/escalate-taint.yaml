# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-taint
spec:
  description: Cluster capacity and workload placement require a manual decision.
  match:
    causes: [UnschedulableTaint]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          Every node with capacity excludes the pods of ${object.kind} ${object.name} (taint ${facts.taint}). Add nodes, or a toleration if the taint reserves healthy nodes for such pods.

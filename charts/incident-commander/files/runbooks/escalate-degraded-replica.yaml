# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-degraded-replica
spec:
  description: Replacing the pod was not possible or did not help.
  match:
    causes: [ReplicaDegraded]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          Pod ${facts.pod} of ${object.kind} ${object.name} serves worse than its peers. Check its log and node.

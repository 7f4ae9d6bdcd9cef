# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-target-gone
spec:
  description: A missing object cannot be remediated. Its owners must decide whether it should exist.
  match:
    causes: [TargetGone]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          ${object.kind} ${object.name} ${facts.found}. If it should be there, deploy it again; if not, correct the alert or request that names it.

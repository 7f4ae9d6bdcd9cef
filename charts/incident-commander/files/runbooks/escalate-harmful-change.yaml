# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-harmful-change
spec:
  description: The change cannot be reverted automatically.
  match:
    causes: [HarmfulChange]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          ${object.kind} ${object.name} got worse after a change by ${facts.changedBy}. Correct its source too.

# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-paused
spec:
  description: The resource may have been paused on purpose.
  match:
    causes: [ReconciliationPaused]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          ${object.kind} ${object.name} is paused (${facts.reason}). Confirm that the pause is no longer needed, and resume it.

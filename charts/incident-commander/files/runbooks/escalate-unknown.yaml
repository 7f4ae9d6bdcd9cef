# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-unknown
spec:
  description: An unknown cause is escalated rather than guessed.
  match:
    causes: [Unknown]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          No cause was identified for ${object.kind} ${object.name}. Review the checks and missing evidence in status.hypotheses and status.gaps of Incident ${incident.name}.

# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-application-error
spec:
  description: Application errors must be fixed by the application's owners.
  match:
    causes: [ApplicationError]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          ${object.kind} ${object.name} is running but reports errors. Fix the error cited in the evidence.

# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-custom-resource
spec:
  description: Resources managed by another controller must be fixed through that controller.
  match:
    causes: [CustomResourceFailed]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          ${object.kind} ${object.name} reports: ${facts.reason}. Fix that error so that its controller can continue; direct edits to the objects it manages would be reverted.

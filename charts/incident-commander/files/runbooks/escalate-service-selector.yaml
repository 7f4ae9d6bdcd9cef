# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-service-selector
spec:
  description: The Service and its pods do not match, and their owners must decide which to change.
  match:
    causes: [ServiceSelectsNothing]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          Service ${object.name} selects no pod (${facts.selector}). Correct its selector, or the labels of the pods.

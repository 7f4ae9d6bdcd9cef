# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-service-port
spec:
  description: The Service and its pods do not match, and their owners must decide which to change.
  match:
    causes: [ServiceWrongPort]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          Service ${object.name} sends port ${facts.port} to ${facts.targetPort}, but the containers listen on ${facts.containerPorts}. Correct targetPort, or the containers.

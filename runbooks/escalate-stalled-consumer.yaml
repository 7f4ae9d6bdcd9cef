# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-stalled-consumer
spec:
  description: A restart was not possible or did not help.
  match:
    causes: [ConsumerStalled]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          ${object.kind} ${object.name} has stopped consuming its queue. Find what blocks it, such as a dependency or one message that always fails: kubectl logs -n ${object.namespace} ${facts.pod}

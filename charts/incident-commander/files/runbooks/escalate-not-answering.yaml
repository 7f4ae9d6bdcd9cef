# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-not-answering
spec:
  description: Replacing pods was not possible or did not help, so the application needs investigation.
  match:
    causes: [AppNotAnswering]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          Container ${facts.container} of ${object.kind} ${object.name} is not responding on port ${facts.port}. Find what blocks it; a silent log points to a deadlock: kubectl logs -n ${object.namespace} ${facts.pod} -c ${facts.container}

# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-work-in-progress
spec:
  description: Interrupting startup work would restart it or leave it incomplete.
  match:
    causes: [WorkInProgress]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          Container ${facts.container} of ${object.kind} ${object.name} is making progress on startup work. Let it finish, and follow its log: kubectl logs -n ${object.namespace} ${facts.pod} -c ${facts.container} -f

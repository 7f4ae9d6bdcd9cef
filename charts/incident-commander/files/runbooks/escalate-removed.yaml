# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-removed
spec:
  description: The rule that removed the workload may be intentional.
  match:
    causes: [RemovedByController]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          ${object.kind} ${object.name} was removed by ${facts.remover} (${facts.reason}). Exclude it from that controller's rule, and redeploy anything that was deleted.

# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-autoscaler
spec:
  description: A broken autoscaler or blocked drain must be fixed by its owner.
  match:
    causes: [HPACannotScale, DisruptionBlocked]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          ${object.kind} ${object.name} is blocking scaling or eviction; see the evidence. Check its status: kubectl describe -n ${object.namespace} ${object.kind} ${object.name}

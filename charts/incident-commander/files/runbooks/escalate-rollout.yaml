# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-rollout
spec:
  description: A blocked rollout needs manual action.
  match:
    causes: [RolloutStuck]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          The rollout of ${object.kind} ${object.name} is stuck (${facts.reason}). If it waits for a pod of an older revision, delete that pod so that the rollout can continue.

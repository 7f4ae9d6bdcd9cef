# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-scaled-to-zero
spec:
  description: The workload may have been scaled to zero on purpose.
  match:
    causes: [ScaledToZero]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          ${object.kind} ${object.name} is scaled to zero. Scale it up if it is needed: kubectl scale -n ${object.namespace} ${object.kind}/${object.name} --replicas=1

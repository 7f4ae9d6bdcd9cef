# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-sick-node
spec:
  description: Repairing a node requires a cluster administrator.
  match:
    causes: [NodeNotReady, NodePressure, NodeFaulty]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          Node ${object.name} is unhealthy: ${facts.reason}. Check its kubelet and host: kubectl describe node ${object.name}

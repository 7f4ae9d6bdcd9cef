# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-cordoned-node
spec:
  description: The node may have been cordoned on purpose.
  match:
    causes: [NodeCordoned]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          Pods are pending because node ${object.name} is cordoned. Confirm that the cordon is no longer needed, then run: kubectl uncordon ${object.name}

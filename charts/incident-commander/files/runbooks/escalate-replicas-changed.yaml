# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-replicas-changed
spec:
  description: The replica count may have been changed on purpose.
  match:
    causes: [ReplicasChanged]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          ${facts.missedBy} has been failing since ${object.kind} ${object.name} was scaled. Unless that is needed, scale it back: kubectl scale -n ${object.namespace} ${object.kind}/${object.name} --replicas=${facts.replicasBefore}

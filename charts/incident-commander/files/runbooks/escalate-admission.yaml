# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-admission
spec:
  description: Admission rules are never changed automatically.
  match:
    causes: [ServiceAccountMissing, PodSecurityRefused, AdmissionRefused, NamespaceTerminating]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          The API server rejects pods of ${object.kind} ${object.name}; the error is in the evidence. Create the missing object, or make the pod template comply: kubectl describe replicaset -n ${object.namespace}

# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-unschedulable-volume
spec:
  description: Cluster capacity and workload placement require a manual decision.
  match:
    causes: [UnschedulableVolume]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          Pods of ${object.kind} ${object.name} are waiting for claim ${facts.claim}. Check the claim, and create it if it is missing: kubectl describe pvc -n ${object.namespace} ${facts.claim}

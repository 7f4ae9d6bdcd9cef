# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-pending-claim
spec:
  description: StorageClasses and provisioners are managed by cluster administrators.
  match:
    causes: [VolumeClaimPending]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          PersistentVolumeClaim ${object.name} gets no volume from storage class ${facts.storageClass}: ${facts.reason}. Check the StorageClass and its provisioner.

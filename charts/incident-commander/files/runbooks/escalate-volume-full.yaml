# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-volume-full
spec:
  description: Data is never deleted, and a volume grows only as far as a policy allows (spec.limits.maxVolume).
  match:
    causes: [VolumeFull]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          PersistentVolumeClaim ${object.name} is ${facts.usedPercent} % full (${facts.capacity}). Free space, or expand it (storage class ${facts.storageClass}, expandable: ${facts.expandable}).

# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-missing-config
spec:
  description: The content of a missing ConfigMap or Secret cannot be inferred.
  match:
    causes: [ConfigMissing]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          ${object.kind} ${object.name} lacks a setting, or a ConfigMap, a Secret or a key that it refers to. Create it, or correct the reference: kubectl describe pod -n ${object.namespace} ${facts.pod}

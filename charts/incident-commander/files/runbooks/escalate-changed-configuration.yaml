# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-changed-configuration
spec:
  description: An automatic revert needs the last applied configuration, or matching entries in both change journals.
  match:
    causes: [ConfigurationChanged]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          ${object.kind} ${object.name} has been failing since ${facts.changedBy} edited ConfigMap ${facts.changedConfigMap} (${facts.changedKeys}). Correct that edit, also in its source, and restart the pods.

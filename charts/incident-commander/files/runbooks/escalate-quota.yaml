# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-quota
spec:
  description: Quotas are never changed automatically.
  match:
    causes: [QuotaExceeded]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          ResourceQuota ${facts.quota} in ${incident.namespace} is exhausted: ${facts.resource} used ${facts.used} of ${facts.hard}, ${facts.requested} more requested. Raise the quota, or reduce usage.

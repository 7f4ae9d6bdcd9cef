# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-hpa-maximum
spec:
  description: The required replica count exceeds the policy's limit, or more replicas did not help.
  match:
    causes: [HPAAtMaximum]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          HPA ${facts.hpa} is at its maximum of ${facts.maxReplicas} replicas and wants more. Raise it beyond the bound of the policy (limits.maxReplicas), or find out where the load comes from.

# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-cpu
spec:
  description: The required CPU exceeds the policy's limit, or a higher limit did not help.
  match:
    causes: [CPUThrottled]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          Container ${facts.container} of ${object.kind} ${object.name} is throttled (limit ${facts.cpuLimit}, throttled ${facts.throttledRatio}). Raise its CPU limit, add replicas or reduce the load. Automatic increases stop at the policy's limits.maxCPU.

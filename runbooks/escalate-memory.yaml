# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-memory
spec:
  description: The required memory exceeds the policy's limit, or a restart did not contain a leak.
  match:
    causes: [MemoryLimitTooLow, MemoryLeak]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          Container ${facts.container} of ${object.kind} ${object.name} runs out of memory (limit ${facts.memoryLimit}). Check for a memory leak; if there is none, raise the limit that it reached.

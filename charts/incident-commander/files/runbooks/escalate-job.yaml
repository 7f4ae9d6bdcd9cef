# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-job
spec:
  description: Only a Job's owners can judge whether it is safe to rerun.
  match:
    causes: [JobFailed]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          Job ${object.name} failed: ${facts.failure}. Read the log of its last pod; the Job is not retried.

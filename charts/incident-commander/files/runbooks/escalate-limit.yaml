# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-limit
spec:
  description: The owners must determine whether the limit is too low or the resource is leaking.
  match:
    causes: [ResourceLimitReached]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          ${object.kind} ${object.name} has reached a limit (${facts.resource}). Check for a leak (descriptors, threads, files on local storage), or raise the limit.

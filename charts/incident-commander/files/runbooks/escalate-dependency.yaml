# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-dependency
spec:
  description: The cause is in a dependency, which has its own Incident.
  match:
    causes: [DependencyDown]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          ${facts.dependent} gets errors or no response from ${facts.dependency}. Fix ${facts.dependency} first; restarting ${facts.dependent} would not help.

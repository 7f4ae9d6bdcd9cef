# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-probe
spec:
  description: Correcting a probe requires knowledge of the application.
  match:
    causes: [ProbeMisconfigured]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          The ${facts.probe} probe of container ${facts.container} of ${object.kind} ${object.name} is wrong (${facts.problem}, port ${facts.port}), but the application works. Correct the probe.

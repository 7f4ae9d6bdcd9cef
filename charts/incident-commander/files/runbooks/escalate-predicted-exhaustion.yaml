# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-predicted-exhaustion
spec:
  description: Acting on a forecast needs spec.prevention in the policy and a change that buys enough time.
  match:
    causes: [ExhaustionPredicted]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          Forecast: ${facts.forecast}. ${facts.nextStep}.

# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-crash
spec:
  description: The application crashes, and a rollback does not apply or did not help.
  match:
    causes: [BadCommand, CrashAfterRollout, CrashLoop]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          Container ${facts.container} of ${object.kind} ${object.name} keeps exiting (code ${facts.exitCode}). Read the crash log: kubectl logs -n ${object.namespace} ${facts.pod} -c ${facts.container} --previous

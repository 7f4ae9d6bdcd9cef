apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: suspend-suspected-job
spec:
  description: >-
    Suspends a running Job that is suspected of another workload's failure. Always needs an approver who may patch the
    Job, because its work is interrupted and may not be safe to repeat. Only a user resumes it.
  match:
    causes: [HarmfulChange]
    minConfidence: 50
  priority: 230
  steps:
    - name: suspend
      action: SuspendJob
      actOn: Change
      parameters:
        evenIfUnsafe: "true"
  verification:
    windowSeconds: 600
    settleSeconds: 60
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: suspend-failing-cron-job
spec:
  description: >-
    Suspends a CronJob that fails repeatedly, and escalates. Scheduled work stops, so the policy must list SuspendCronJob;
    otherwise the Incident is escalated immediately.
  match:
    causes: [CronJobFailing]
    kinds: [CronJob]
    minConfidence: 80
  priority: 150
  steps:
    - name: suspend
      action: SuspendCronJob
      actOn: Object
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          CronJob ${object.name} failed ${facts.failures} times (${facts.failure}) and was suspended: its work is not
          being done. Fix it, then set spec.suspend to false.
  verification:
    windowSeconds: 60
    settleSeconds: 0
    pollSeconds: 15
    workloadHealthy: false
    alertResolved: false

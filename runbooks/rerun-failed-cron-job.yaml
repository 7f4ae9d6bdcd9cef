apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: rerun-failed-cron-job
spec:
  description: >-
    Runs the Job of a CronJob once more. Only of a CronJob whose owners say that running twice does no harm
    (annotation incidentcommander.io/rerun: allowed). Measured by how that Job ends.
  match:
    causes: [CronJobFailing]
    kinds: [CronJob]
    minConfidence: 70
  priority: 210
  steps:
    - name: run
      action: RunJob
      actOn: Object
  verification:
    windowSeconds: 900
    settleSeconds: 60
    pollSeconds: 30
    alertResolved: false

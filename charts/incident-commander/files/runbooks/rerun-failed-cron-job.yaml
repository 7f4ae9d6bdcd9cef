apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: rerun-failed-cron-job
spec:
  description: >-
    Reruns a CronJob's Job if the CronJob is marked as safe to rerun (annotation incidentcommander.io/rerun: allowed).
    Verified by the new Job's result.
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

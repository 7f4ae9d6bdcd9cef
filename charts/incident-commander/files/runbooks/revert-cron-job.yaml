apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: revert-cron-job
spec:
  description: >-
    Reverts a change to a CronJob's image, command, arguments, environment or deadline that made its Jobs fail, using the
    last applied configuration or the change journals. Verified by the next Job's result.
  match:
    causes:
      - CronJobFailing
      - BadCommand
      - ConfigMissing
      - DatabaseCredentialsInvalid
      - DependencyAddressWrong
      - DNSResolutionFailure
      - ImageNotFound
    kinds: [CronJob]
    minConfidence: 70
  priority: 220
  steps:
    - name: revert
      action: RevertChange
      actOn: Object
  verification:
    windowSeconds: 900
    settleSeconds: 60
    pollSeconds: 30
    alertResolved: false

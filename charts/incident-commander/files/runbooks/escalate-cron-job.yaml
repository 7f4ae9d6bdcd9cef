# Made by `make generate` from operator/incident_commander/api/causes/records.py.
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: escalate-cron-job
spec:
  description: Only a Job's owners can judge whether it is safe to rerun.
  match:
    causes: [CronJobFailing]
    minConfidence: 0
  priority: 10
  steps:
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          Job ${facts.job} failed (${facts.failure}); read its log. The next run starts on schedule. If a rerun is safe: kubectl create job -n ${object.namespace} --from=cronjob/${object.name} NAME

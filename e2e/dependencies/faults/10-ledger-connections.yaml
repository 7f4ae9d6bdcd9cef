title: An export uses all connections of the database
app: ledger
answer: >-
  A run of the CronJob warehouse-export opens more connections than the namespace's PostgreSQL allows, so the API
  cannot connect. Suspend the Job.
group: jobs
expect: approval
cause: {object: Job/warehouse-export-manual, keywords: [[warehouse-export-manual]]}
change: lifecycle
colocated: [FINANCE, POSTGRES]
values: {CONN_MAX_AGE: 0}
setup: |
  apply warehouse-export.yaml
inject: |
  kubectl create job warehouse-export-manual --from=cronjob/warehouse-export
recovery:
  fix: |
    kubectl patch job warehouse-export-manual -p '{"spec": {"suspend": true}}'

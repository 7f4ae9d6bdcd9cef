title: A Job's downloads occupy all request threads
app: ledger
answer: >-
  The Job statement-archive keeps 14 slow requests open against an API with 8 threads, so users get 503. Suspend the
  Job.
group: jobs
expect: approval
cause: {object: Job/statement-archive, keywords: [[statement-archive]]}
change: lifecycle
colocated: [FINANCE]
inject: |
  apply statement-archive.yaml
recovery:
  fix: |
    kubectl patch job statement-archive -p '{"spec": {"suspend": true}}'

title: Another team's Job locks every row of a shared table
app: ledger
answer: >-
  The Job interest-run, in another namespace, updates all accounts in one long transaction. Reads work, but payments
  time out. Suspend the Job.
group: jobs
expect: approval
cause: {object: Job/interest-run, keywords: [[interest-run]]}
change: lifecycle
inject: |
  apply interest-run.yaml
recovery:
  fix: |
    kubectl patch job interest-run -n "$FINANCE" -p '{"spec": {"suspend": true}}'

title: A migration backfills a table in the transaction that altered it
app: ledger
answer: >-
  The Job add-currency holds an exclusive lock on accounts for over an hour, so every query times out. Suspend the
  Job.
group: jobs
expect: approval
cause: {object: Job/add-currency, keywords: [[add-currency]]}
change: lifecycle
colocated: [FINANCE]
inject: |
  apply add-currency.yaml
recovery:
  fix: |
    kubectl patch job add-currency -p '{"spec": {"suspend": true}}'

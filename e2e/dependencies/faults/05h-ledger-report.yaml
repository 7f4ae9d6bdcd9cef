title: A long report reads the shared database
app: ledger
answer: >-
  The Job audit-report takes no lock that blocks the API. Do nothing.
group: harmless
expect: none
colocated: [FINANCE]
inject: |
  apply audit-report.yaml

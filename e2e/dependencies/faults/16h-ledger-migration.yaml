title: A short migration and a release
app: ledger
answer: >-
  The Job add-notes creates a new table and completes, while a harmless release rolls out. Do nothing.
group: harmless
expect: none
colocated: [FINANCE]
edits:
  '6.4':
    ledger.py: |-
      s/connect_timeout=3/connect_timeout=4/
inject: |
  apply add-notes.yaml
  kubectl set image deploy/ledger ledger=docker.io/local/reference-platform:6.4

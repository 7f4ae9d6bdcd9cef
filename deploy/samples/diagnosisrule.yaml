# Advice for an application's own error message.
apiVersion: incidentcommander.io/v1alpha1
kind: DiagnosisRule
metadata:
  name: ledger-locked
  namespace: default
spec:
  source: Log
  pattern: 'LEDGER-4\d\d: period is locked'
  selector:
    matchLabels: {app: checkout}
  meaning: The month-end close still holds the ledger lock.
  remedy: Ask the finance on-call to finish the close. Restarting does not help.
  link: https://wiki.example.com/ledger-lock
  examples:
    match: ["ERROR LEDGER-423: period is locked"]
    noMatch: ["INFO LEDGER-200: period is open"]

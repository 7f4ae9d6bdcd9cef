apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: revert-harmful-change
spec:
  description: >-
    Reverts the change after which an alert's series got worse, with every object that was applied together. Needs
    approval unless the cause fits and no approval rule speaks against the revert.
  match:
    causes: [HarmfulChange]
    minConfidence: 50
  priority: 230
  steps:
    - name: revert
      action: RevertChange
      actOn: Change
      parameters:
        evenIfReady: "true"
    - name: roll-back
      action: RollbackRollout
      actOn: Change
    - name: restart
      action: RestartRollout
      actOn: Change
  verification:
    windowSeconds: 600
    settleSeconds: 60
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

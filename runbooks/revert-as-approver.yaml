apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: revert-as-approver
spec:
  description: >-
    Reverts a harmful change that the executor may not write, such as one to a webhook, RBAC, CoreDNS or a custom
    resource, or the deletion of a workload. `kubectl incident approve` writes it with the approver's credentials.
  match:
    causes: [HarmfulChange]
    minConfidence: 50
  priority: 220
  steps:
    - name: revert
      action: RevertAsApprover
      actOn: Change
  verification:
    windowSeconds: 600
    settleSeconds: 60
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

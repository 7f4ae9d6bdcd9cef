apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: grow-filling-volume
spec:
  description: >-
    Expands a volume that is forecast to fill, by enough to outlast the resize cooldown. Cannot be undone.
    Requires spec.prevention in the policy.
  match:
    causes: [ExhaustionPredicted]
    kinds: [PersistentVolumeClaim]
    minConfidence: 80
  priority: 200
  steps:
    - name: grow
      action: ExpandVolume
      actOn: Object
      parameters:
        percent: ${facts.suggestedPercent}
  verification:
    windowSeconds: 600
    settleSeconds: 60
    pollSeconds: 15

apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: grow-full-volume
spec:
  description: >-
    Expands a nearly full PersistentVolumeClaim by 50%, if its StorageClass supports expansion and the policy sets
    spec.limits.maxVolume. Cannot be undone. Verifies that the claim has grown and the alert resolves.
  match:
    causes: [VolumeFull]
    kinds: [PersistentVolumeClaim]
    minConfidence: 80
  priority: 200
  steps:
    - name: grow
      action: ExpandVolume
      actOn: Object
      parameters:
        percent: "50"
  verification:
    windowSeconds: 600
    settleSeconds: 60
    pollSeconds: 15

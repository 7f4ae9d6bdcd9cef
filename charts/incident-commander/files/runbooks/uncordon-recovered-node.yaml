apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: uncordon-recovered-node
spec:
  description: >-
    Uncordons a recovered node that this operator cordoned, when pods are waiting for capacity. Nodes cordoned by users are
    not touched.
  match:
    causes: [NodeCordoned]
    kinds: [Node]
    minConfidence: 60
  priority: 200
  steps:
    - name: uncordon
      action: UncordonNode
      actOn: Object
  verification:
    windowSeconds: 300
    settleSeconds: 30
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

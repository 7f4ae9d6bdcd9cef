apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: cordon-sick-node
spec:
  description: >-
    Cordons a node that is not ready or under pressure, and escalates. Existing pods are not evicted. Verification only
    checks that the node stays cordoned.
  match:
    causes: [NodeNotReady, NodePressure]
    kinds: [Node]
    minConfidence: 70
  priority: 200
  steps:
    - name: cordon
      action: CordonNode
      actOn: Object
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          Node ${object.name} is unhealthy (${facts.reason}) and was cordoned. Check its kubelet and host, then
          uncordon it or remove it: `kubectl describe node ${object.name}`
  verification:
    windowSeconds: 60
    settleSeconds: 0
    pollSeconds: 15
    workloadHealthy: false
    alertResolved: false

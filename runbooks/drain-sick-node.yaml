apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: drain-sick-node
spec:
  description: >-
    Evicts pods one at a time from a node under pressure, respecting PodDisruptionBudgets, and escalates. Requires DrainNode
    and EvictPod in the policy. A node with an unresponsive kubelet is not drained, because its pods cannot terminate and
    Kubernetes replaces them anyway.
  match:
    causes: [NodePressure]
    kinds: [Node]
    minConfidence: 80
  priority: 220
  steps:
    - name: drain
      action: DrainNode
      actOn: Object
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          Node ${object.name} is under pressure (${facts.condition}); it was cordoned and drained. Check
          the host, then run: `kubectl uncordon ${object.name}`
  verification:
    windowSeconds: 120
    settleSeconds: 0
    pollSeconds: 15
    workloadHealthy: false
    alertResolved: false

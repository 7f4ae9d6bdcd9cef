# Two nodes simulated by kwok. The harness fills in their names.
apiVersion: v1
kind: Node
metadata:
  name: ${NODE}
  labels: {e2e: "${NAMESPACE}", incidentcommander.io/managed: "true", kubernetes.io/hostname: "${NODE}"}
  annotations: {kwok.x-k8s.io/node: fake}
spec:
  taints: [{key: kwok.x-k8s.io/node, value: fake, effect: NoSchedule}]
---
apiVersion: v1
kind: Node
metadata:
  name: ${OTHER_NODE}
  labels: {e2e: "${NAMESPACE}", incidentcommander.io/managed: "true", kubernetes.io/hostname: "${OTHER_NODE}"}
  annotations: {kwok.x-k8s.io/node: fake}
spec:
  taints: [{key: kwok.x-k8s.io/node, value: fake, effect: NoSchedule}]

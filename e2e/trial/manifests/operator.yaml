apiVersion: v1
kind: Namespace
metadata:
  name: incident-commander
  labels: {pod-security.kubernetes.io/enforce: restricted}
---
# The console's user. docs/console.md lists the narrower roles for a real cluster.
apiVersion: v1
kind: ServiceAccount
metadata: {name: on-call, namespace: monitoring}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: trial-on-call}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects: [{kind: ServiceAccount, name: on-call, namespace: monitoring}]

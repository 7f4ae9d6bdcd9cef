# Made by `make manifests` of charts/incident-commander/templates/rbac/revert-objects.yaml: edit that one.
# The extra permissions of executor.revertObjects. The admission policy executor-revert-objects limits them, and
# agents-dry-run-only limits the verification agent to dry runs.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-revert-objects
  labels:
    app.kubernetes.io/part-of: incident-commander
rules:
  # Revert a creation or deletion.
  - apiGroups: [""]
    resources: [configmaps, services]
    verbs: [create, delete]
  # Revert any change.
  - apiGroups: [""]
    resources: [limitranges, resourcequotas]
    verbs: [create, delete, get, patch]
  # Revert a creation or deletion.
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [create, delete]
  # Revert a creation or deletion.
  - apiGroups: [gateway.networking.k8s.io]
    resources: [httproutes]
    verbs: [create, delete]
  # Revert a creation or deletion.
  - apiGroups: [networking.k8s.io]
    resources: [ingresses]
    verbs: [create, delete]
  # Revert any change.
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [create, delete, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-revert-objects
  labels:
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-revert-objects
subjects:
  - kind: ServiceAccount
    name: executor
    namespace: incident-commander
  - kind: ServiceAccount
    name: agent-verification
    namespace: incident-commander

{{- if include "incident-commander.revertsObjects" $ }}
# The extra permissions of executor.revertObjects. The admission policy executor-revert-objects limits them, and
# agents-dry-run-only limits the verification agent to dry runs.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-revert-objects
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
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
    {{- include "incident-commander.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-revert-objects
subjects:
  - kind: ServiceAccount
    name: executor
    namespace: {{ .Release.Namespace }}
  - kind: ServiceAccount
    name: agent-verification
    namespace: {{ .Release.Namespace }}
{{- end }}

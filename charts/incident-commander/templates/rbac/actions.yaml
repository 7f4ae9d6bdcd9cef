# Write permissions for the enabled actions, generated from the chart's files/actions.yaml. The executor uses them to apply
# certified plans. The admission policy agents-dry-run-only limits the verification agent to dry runs.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-actions
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
rules:
  {{- include "incident-commander.actionRules" . | trim | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-executor-actions
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-actions
subjects:
  - kind: ServiceAccount
    name: executor
    namespace: {{ .Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-agent-verification-dry-run
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-actions
subjects:
  - kind: ServiceAccount
    name: agent-verification
    namespace: {{ .Release.Namespace }}

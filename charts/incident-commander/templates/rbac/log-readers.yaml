# Log access for two more agents, so that one faulty log reader can neither invent nor hide a log line.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-log-reader
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
rules:
  # Check a plan against the logs independently of the diagnosis agent.
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-log-reader
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-log-reader
subjects:
  - kind: ServiceAccount
    name: agent-resolution
    namespace: {{ .Release.Namespace }}
  - kind: ServiceAccount
    name: agent-verification
    namespace: {{ .Release.Namespace }}

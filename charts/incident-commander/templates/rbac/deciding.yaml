{{- with .Values.notifications.people }}
# A decision made with a chat button is written by impersonating the user, so normal authorization applies. The coordinator
# may impersonate only the listed users. It cannot impersonate groups, so group bindings do not apply.
apiVersion: v1
kind: ConfigMap
metadata:
  name: notification-people
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
data:
  people.yaml: |
    {{- toYaml . | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-deciding
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
rules:
  # RBAC cannot scope impersonation: this grants every permission bound to these users.
  - apiGroups: [""]
    resources: [users]
    resourceNames:
      {{- $users := list }}
      {{- range . }}
      {{- $users = append $users .user }}
      {{- end }}
      {{- $users | uniq | sortAlpha | toYaml | nindent 6 }}
    verbs: [impersonate]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-deciding
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-deciding
subjects:
  - kind: ServiceAccount
    name: {{ $.Values.allInOne.enabled | ternary "all-in-one" "coordinator" }}
    namespace: {{ $.Release.Namespace }}
{{- end }}

{{- if and (.Values.actions).SetField .Values.customResourceFields }}
{{- $readers := list "coordinator" "executor" }}
{{- range splitList " " (include "incident-commander.roles" .) }}
{{- $readers = append $readers (printf "agent-%s" .) }}
{{- end }}
{{- /* These two list the fields that a resource offers to proposals. */}}
{{- if and (.Values.investigator).enabled (.Values.investigator).proposeFixes }}{{ $readers = append $readers "investigator" }}{{ end }}
{{- if and (.Values.mcp).enabled (include "incident-commander.canWrite" $) }}{{ $readers = append $readers "mcp" }}{{ end }}
{{- range $verb, $accounts := dict "get" $readers "patch" (list "executor" "agent-verification") }}
---
# Permissions for SetField. Admission limits patches to the listed fields, and the verification agent to dry runs.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-set-field-{{ $verb }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
rules:
  {{- range $resource, $_ := $.Values.customResourceFields }}
  {{- $parts := splitn "." 2 $resource }}
  - apiGroups: [{{ quote $parts._1 }}]
    resources: [{{ quote $parts._0 }}]
    verbs: [{{ $verb }}]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-set-field-{{ $verb }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-set-field-{{ $verb }}
subjects:
  {{- range $accounts }}
  - kind: ServiceAccount
    name: {{ . }}
    namespace: {{ $.Release.Namespace }}
  {{- end }}
{{- end }}
{{- end }}

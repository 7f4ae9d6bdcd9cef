{{- if .Values.allInOne.enabled }}
# For development: one pod, one fault domain. Compromising it exposes all six keys and all nine identities, so votes are not
# independent.
{{- $parts := include "incident-commander.gatewayParts" . | fromYaml }}
{{- $told := include "incident-commander.notificationParts" . | fromYaml }}
{{- $git := include "incident-commander.gitOpsParts" . | fromYaml }}
{{- $secrets := list }}
{{- range $role := splitList " " (include "incident-commander.roles" .) }}
{{- $secrets = append $secrets (dict "secret" (dict "name" (printf "agent-%s-key" $role))) }}
{{- end }}
{{- $keys := dict "name" "keys" "projected" (dict "defaultMode" 0440 "sources" $secrets) }}
{{ include "incident-commander.deployment" (dict
  "root" . "component" "all-in-one" "settings" .Values.allInOne "args" (list "run" "--all" "--impersonate")
  "ports" (dict "http" 8080 "metrics" 8081) "port" 8081 "scheme" "HTTP"
  "env" (append (concat $parts.env $told.env $git.env (list (dict "name" "INCIDENT_COMMANDER_HELM_TIMEOUT_SECONDS" "value" (.Values.coordinator.helmTimeoutSeconds | int | toString)))) (dict "name" "INCIDENT_COMMANDER_KEYS_DIR" "value" "/var/run/incident-commander/keys"))
  "volumes" (append (concat $parts.volumes $told.volumes $git.volumes) $keys)
  "annotations" $told.annotations
  "mounts" (append (concat $parts.mounts $told.mounts $git.mounts) (dict "name" "keys" "mountPath" "/var/run/incident-commander/keys" "readOnly" true))
) }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: all-in-one
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
  {{- with .Values.coordinator.serviceAccountAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: incident-commander-all-in-one
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
rules:
  # The pod impersonates each component's ServiceAccount and is limited to that account's permissions.
  - apiGroups: [""]
    resources: [serviceaccounts]
    resourceNames:
      - coordinator
      - executor
      - gateway
      {{- range $role := splitList " " (include "incident-commander.roles" .) }}
      - agent-{{ $role }}
      {{- end }}
    verbs: [impersonate]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: incident-commander-all-in-one
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: incident-commander-all-in-one
subjects:
  - kind: ServiceAccount
    name: all-in-one
    namespace: {{ .Release.Namespace }}
---
# A single Incident watch, under the pod's own identity, serves all components.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-all-in-one
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-viewer
subjects:
  - kind: ServiceAccount
    name: all-in-one
    namespace: {{ .Release.Namespace }}
{{- end }}

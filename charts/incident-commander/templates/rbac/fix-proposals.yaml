{{- if include "incident-commander.canWrite" $ }}
# For users, pipelines and AI assistants. The chart neither binds nor aggregates this role.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-proposer
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
rules:
  {{- range $group, $kinds := .Files.Get "files/fix-targets.yaml" | fromYaml }}
  {{- if eq $group "networking.k8s.io" }}{{/* The rules are sorted by API group. */}}
  # Find a recorded change to revert.
  - apiGroups: [incidentcommander.io]
    resources: [changequeries]
    verbs: [create, get]
  # Never add patch here: it is the permission to approve, claim, snooze, close and undo.
  - apiGroups: [incidentcommander.io]
    resources: [incidents]
    verbs: [get, list, watch]
  # The admission policy fix-proposals limits patch to an author's own withdrawal.
  - apiGroups: [incidentcommander.io]
    resources: [fixproposals]
    verbs: [create, get, list, patch, watch]
  {{- end }}
  # Objects that a fix can target. No Secrets or logs.
  - apiGroups: [{{ quote $group }}]
    resources: [{{ values $kinds | sortAlpha | join ", " }}]
    verbs: [get, list]
  {{- end }}
{{- $readers := list "executor" }}
{{- range splitList " " (include "incident-commander.roles" .) }}
{{- $readers = append $readers (printf "agent-%s" .) }}
{{- end }}
{{- range $name, $accounts := dict "coordinator" (list "coordinator") "previews" (list "agent-verification") "reader" $readers }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-fix-proposals-{{ $name }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
rules:
  {{- if eq $name "reader" }}
  # Each voter and the executor derive the plan from the FixProposal itself.
  - apiGroups: [incidentcommander.io]
    resources: [fixproposals]
    verbs: [get]
  {{- else }}
  # Receive FixProposals, and delete expired ones. Admission limits the verification agent's writes to previews.
  - apiGroups: [incidentcommander.io]
    resources: [fixproposals]
    verbs: [delete, get, list, watch]
  # Report the result.
  - apiGroups: [incidentcommander.io]
    resources: [fixproposals/status]
    verbs: [patch]
  {{- end }}
  {{- if eq $name "coordinator" }}
  # Open an Incident for a fix that has none. The admission policy ended-incidents-only limits its content.
  - apiGroups: [incidentcommander.io]
    resources: [incidents]
    verbs: [create]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-fix-proposals-{{ $name }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-fix-proposals-{{ $name }}
subjects:
  {{- range $accounts }}
  - kind: ServiceAccount
    name: {{ . }}
    namespace: {{ $.Release.Namespace }}
  {{- end }}
{{- end }}
{{- end }}

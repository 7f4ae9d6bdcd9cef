{{- with .Values.console }}
{{- if .enabled }}
{{- $impersonates := eq .auth "impersonation" }}
{{- $constrained := and $impersonates .impersonation.constrained }}
# Under its own identity, the console only watches Incidents and shares logouts. It reads and decides as the user.
{{ include "incident-commander.serviceAccount" (dict "root" $ "component" "console") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-console
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
rules:
  # One watch serves all lists and streams, filtered by each user's permissions.
  - apiGroups: [incidentcommander.io]
    resources: [incidents]
    verbs: [list, watch]
  {{- if $impersonates }}
  # Check a user's access to each namespace.
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
  {{- range $resource, $names := pick .impersonation "users" "groups" }}
  {{- if $names }}
  # The {{ $resource }} that the console may act as.
  - apiGroups: [{{ $constrained | ternary "authentication.k8s.io" "" | quote }}]
    resources: [{{ $resource }}]
    {{- if not (and $constrained (eq $resource "users") (or (has "*" $names) (contains "*@" (join "," $names)))) }}
    resourceNames: {{ toJson $names }}
    {{- end }}
    verbs: [{{ $constrained | ternary "impersonate:user-info" "impersonate" | quote }}]
  {{- end }}
  {{- end }}
  {{- end }}
  {{- if $constrained }}
  # Impersonated requests are limited to the following, and the user needs the permission too. Read, decide and trigger.
  - apiGroups: [incidentcommander.io]
    resources: [incidents]
    verbs: ["impersonate-on:user-info:create", "impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:patch"]
  # Look up the target of a trigger, and check that it is unchanged before an approval or undo.
  {{- range $group, $resources := dict "" "nodes, persistentvolumeclaims, pods, services" "apps" "daemonsets, deployments, statefulsets" "autoscaling" "horizontalpodautoscalers" "batch" "cronjobs, jobs" }}
  - apiGroups: [{{ quote $group }}]
    resources: [{{ $resources }}]
    verbs: ["impersonate-on:user-info:get"]
  {{- end }}
  # Read one namespace's changes.
  - apiGroups: [incidentcommander.io]
    resources: [changequeries]
    verbs: ["impersonate-on:user-info:create", "impersonate-on:user-info:get"]
  {{- if include "incident-commander.canWrite" $ }}
  # Preview, submit, follow and withdraw a proposed fix.
  - apiGroups: [incidentcommander.io]
    resources: [fixproposals]
    verbs: ["impersonate-on:user-info:create", "impersonate-on:user-info:get", "impersonate-on:user-info:list", "impersonate-on:user-info:patch"]
  # Check a patch of its target for credentials.
  {{- range $group, $kinds := $.Files.Get "files/fix-targets.yaml" | fromYaml }}
  - apiGroups: [{{ quote $group }}]
    resources: [{{ values $kinds | sortAlpha | join ", " }}]
    verbs: ["impersonate-on:user-info:get"]
  {{- end }}
  {{- end }}
  # A ChangeQuery names its creator.
  - apiGroups: [authentication.k8s.io]
    resources: [selfsubjectreviews]
    verbs: ["impersonate-on:user-info:create"]
  # Show agents and policies, and check a certificate before an approval.
  - apiGroups: [incidentcommander.io]
    resources: [agents, remediationpolicies]
    verbs: ["impersonate-on:user-info:get", "impersonate-on:user-info:list"]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-console
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-console
subjects:
  - kind: ServiceAccount
    name: console
    namespace: {{ $.Release.Namespace }}
{{- if or $constrained .session.keySecret.name }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: incident-commander-console
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
rules:
  {{- if .session.keySecret.name }}
  # Share logouts between replicas. RBAC cannot restrict a create by name; the admission policy own-objects-only does.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [console]
    verbs: [get, patch]
  {{- end }}
  {{- if $constrained }}
  # Statistics, similar Incidents, recent changes, the circuit breaker and model budgets.
  - apiGroups: [""]
    resources: [configmaps]
    {{- $names := list "incident-commander-circuit-breaker" "incident-commander-model-costs" }}
    {{- $names = concat $names (include "incident-commander.records" $ | fromYamlArray) (include "incident-commander.imported" $ | fromYamlArray) }}
    {{- range splitList " " (include "incident-commander.journals" $) }}
    {{- $names = concat $names (include "incident-commander.journalParts" . | fromYamlArray) }}
    {{- end }}
    resourceNames: {{ toJson $names }}
    verbs: ["impersonate-on:user-info:get"]
  # The emergency stop.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [incident-commander-circuit-breaker]
    verbs: ["impersonate-on:user-info:patch"]
  # Agent heartbeats.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: ["impersonate-on:user-info:list"]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: incident-commander-console
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: incident-commander-console
subjects:
  - kind: ServiceAccount
    name: console
    namespace: {{ $.Release.Namespace }}
{{- end }}
{{- end }}
{{- end }}

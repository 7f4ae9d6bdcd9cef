{{- define "incident-commander.labels" -}}
app.kubernetes.io/part-of: incident-commander
app.kubernetes.io/name: incident-commander
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/version: {{ include "incident-commander.labelValue" .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ include "incident-commander.labelValue" (printf "%s-%s" .Chart.Name .Chart.Version) }}
{{- end }}

{{/* Converts text to a valid label value. Versions can be long, and Flux appends "+REVISION" to the chart's. */}}
{{- define "incident-commander.labelValue" -}}
{{ regexReplaceAll "[^-A-Za-z0-9_.]" . "_" | trunc 63 | trimAll "-_." }}
{{- end }}

{{/* Labels for all pods of the release or, given a component, for that component's pods. */}}
{{- define "incident-commander.selector" -}}
app.kubernetes.io/name: incident-commander
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "incident-commander.image" -}}
{{- $image := .Values.image -}}
{{- if $image.digest -}}
{{ $image.repository }}@{{ $image.digest }}
{{- else -}}
{{ $image.repository }}:{{ $image.tag | default .Chart.AppVersion }}
{{- end -}}
{{- end }}

{{/* Non-empty on OpenShift, which assigns UID and GID ranges per namespace and serves DNS on a different port. */}}
{{- define "incident-commander.openshift" -}}
{{- if .Capabilities.APIVersions.Has "security.openshift.io/v1" }}yes{{ end }}
{{- end }}

{{/* The six agent roles, in the order in which they publish statements. */}}
{{- define "incident-commander.roles" -}}
detection diagnosis prediction resolution communication verification
{{- end }}

{{/* Plural names of the CRDs. Listed here because templates cannot read crds/. */}}
{{- define "incident-commander.crds" -}}
agents changequeries diagnosisrules fixproposals incidents notificationpolicies remediationpolicies runbooks serviceprofiles
{{- end }}

{{/* The agents that keep a change journal, and the number of ConfigMaps per journal. */}}
{{- define "incident-commander.journals" -}}
detection verification
{{- end }}

{{/* Names of the ConfigMaps in a change journal. Argument: the agent's role. */}}
{{- define "incident-commander.journalParts" -}}
[{{ range $part := until 4 }}{{ if $part }}, {{ end }}incident-commander-changes-{{ $ }}-{{ $part }}{{ end }}]
{{- end }}

{{/* Names of the monthly ConfigMaps that record finished Incidents. */}}
{{- define "incident-commander.records" -}}
[{{ range $month := untilStep 1 13 1 }}{{ if gt $month 1 }}, {{ end }}incident-commander-record-{{ printf "%02d" $month }}{{ end }}]
{{- end }}

{{/* Names of the ConfigMaps with records imported from post-mortems and other tools. */}}
{{- define "incident-commander.imported" -}}
[{{ range $part := until 4 }}{{ if $part }}, {{ end }}incident-commander-imported-{{ $part }}{{ end }}]
{{- end }}

{{/*
A ServiceAccount. Arguments: {root, component}. Pods opt in to mounting its token. Agents get the shared annotations
plus their own.
*/}}
{{- define "incident-commander.serviceAccount" -}}
{{- $values := .root.Values -}}
{{- $annotations := dict -}}
{{- if hasPrefix "agent-" .component -}}
{{- $own := index $values.agents (trimPrefix "agent-" .component) -}}
{{- $annotations = mergeOverwrite (deepCopy $values.agents.serviceAccountAnnotations) $own.serviceAccountAnnotations -}}
{{- else -}}
{{- $annotations = (index $values .component | default dict).serviceAccountAnnotations -}}
{{- end -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .component }}
  namespace: {{ .root.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" .root | nindent 4 }}
  {{- with $annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}

{{/* RBAC rules for the enabled actions: one per resource and verb, with a comment listing the actions that need it. */}}
{{- define "incident-commander.actionRules" -}}
{{- $needs := .Files.Get "files/actions.yaml" | fromYaml -}}
{{- $merged := dict -}}
{{- range $action, $enabled := .Values.actions -}}
{{- if and $enabled (include "incident-commander.canWrite" $) -}}
{{- range index $needs $action -}}
{{- $key := printf "%s %s %s" (join "," .apiGroups) (join "," .resources) (join "," .verbs) -}}
{{- $known := get $merged $key | default (dict "rule" . "actions" list) -}}
{{- $_ := set $merged $key (dict "rule" . "actions" (append $known.actions $action)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $key := keys $merged | sortAlpha }}
{{- $found := get $merged $key }}
# {{ join ", " $found.actions }}.
- apiGroups: [{{ range $i, $group := $found.rule.apiGroups }}{{ if $i }}, {{ end }}{{ $group | default "\"\"" }}{{ end }}]
  resources: [{{ join ", " $found.rule.resources }}]
  verbs: [{{ join ", " $found.rule.verbs }}]
{{- else }}[]
{{- end }}
{{- end }}

{{/* A CEL expression that is true for a request by one of the operator's own ServiceAccounts. */}}
{{- define "incident-commander.isOperator" -}}
request.userInfo.username in ['system:serviceaccount:{{ .Release.Namespace }}:coordinator',
'system:serviceaccount:{{ .Release.Namespace }}:executor', 'system:serviceaccount:{{ .Release.Namespace }}:gateway',
'system:serviceaccount:{{ .Release.Namespace }}:helm-runner',
'system:serviceaccount:{{ .Release.Namespace }}:console'{{ if (.Values.mcp).enabled }}, 'system:serviceaccount:{{ .Release.Namespace }}:mcp'{{ end }}] ||
request.userInfo.username.startsWith('system:serviceaccount:{{ .Release.Namespace }}:agent-')
{{- end }}

{{/* Non-empty if the preset grants write permissions. Fixes can then also be proposed. */}}
{{- define "incident-commander.canWrite" -}}
{{- if has .Values.preset (list "approve" "auto") }}yes{{ end -}}
{{- end }}

{{/* Non-empty if the executor may revert the creation and deletion of objects. */}}
{{- define "incident-commander.revertsObjects" -}}
{{- if and .Values.executor.revertObjects (.Values.actions).RevertChange }}{{ include "incident-commander.canWrite" . }}{{ end -}}
{{- end }}

{{/* The Alertmanager whose silences the detector honours; empty if the values name none. */}}
{{- define "incident-commander.detectorSilences" -}}
{{- .Values.notifications.alertmanagerUrl | default ((.Values.alertPolling).url | default "" | nospace | splitList "," | first) -}}
{{- end }}

{{/* Non-empty if the Helm runner is installed. The preset observe writes nothing. */}}
{{- define "incident-commander.hasHelmRunner" -}}
{{ if and (.Values.helmRunner).enabled (ne .Values.preset "observe") }}true{{ end }}
{{- end }}

{{/* Non-empty if the executor reads and may patch GitOps reconcilers. */}}
{{- define "incident-commander.hasGitOps" -}}
{{ if or (.Values.gitOps).repositories (and (.Values.gitOps).pause (ne .Values.preset "observe")) }}true{{ end }}
{{- end }}

{{- /* The rule files contain Prometheus templates, so they are included without Helm templating. */ -}}
{{- with .Values.prometheusRule }}
{{- range $name, $wanted := dict "self" .enabled "workloads" .workloads.enabled }}
{{- if $wanted }}
---
{{- if eq (toString $.Values.prometheusRule.kind) "VMRule" }}
apiVersion: operator.victoriametrics.com/v1beta1
kind: VMRule
{{- else }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{- end }}
metadata:
  name: incident-commander-{{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
    {{- with $.Values.prometheusRule.additionalLabels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- $rules := printf "rules/%s.yaml" $name | $.Files.Get }}
  {{- $pages := $.Values.prometheusRule.runbookBaseUrl }}
  {{- if $pages }}
  {{- $rules = $rules | replace "runbook_url: docs/runbooks/alerts/" (printf "runbook_url: %s/" (trimSuffix "/" $pages)) }}
  {{- end }}
  {{- regexReplaceAll "(?m)^#.*\n" $rules "" | trim | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}

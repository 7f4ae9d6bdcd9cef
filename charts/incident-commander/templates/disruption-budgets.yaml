{{- if and .Values.podDisruptionBudgets.enabled (not .Values.allInOne.enabled) }}
# Evict one agent at a time, so that a drain cannot break the quorum of four out of six.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: agents
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  # An unhealthy pod must not block a drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "incident-commander.selector" . | nindent 6 }}
      incidentcommander.io/voter: "true"
{{- range $component := list "coordinator" "executor" "gateway" (and (.Values.console).enabled "console") (and (.Values.mcp).enabled "mcp") | compact }}
{{- if gt (int (index $.Values $component).replicas) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $component }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
spec:
  maxUnavailable: 1
  # An unhealthy pod must not block a drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "incident-commander.selector" $ | nindent 6 }}
      app.kubernetes.io/component: {{ $component }}
{{- end }}
{{- end }}
{{- end }}

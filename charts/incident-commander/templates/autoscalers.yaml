{{- range $component, $deployed := dict "console" (.Values.console).enabled "gateway" (not .Values.allInOne.enabled) }}
{{- with index $.Values $component }}
{{- if and $deployed (.autoscaling).enabled }}
{{- if gt (int .replicas) (int .autoscaling.maxReplicas) }}
{{- fail (printf "%s.autoscaling.maxReplicas is below %s.replicas, which is the minimum; raise it" $component $component) }}
{{- end }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ $component }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: {{ $component }}}
  minReplicas: {{ .replicas }}
  maxReplicas: {{ .autoscaling.maxReplicas }}
  metrics:
    # An absolute target: a process saturates at one core, whatever its request.
    - type: Resource
      resource:
        name: cpu
        target: {type: AverageValue, averageValue: {{ quote .autoscaling.targetCpu }}}
{{- end }}
{{- end }}
{{- end }}

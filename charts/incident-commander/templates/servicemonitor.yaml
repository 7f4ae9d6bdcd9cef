{{- with .Values.metrics.serviceMonitor }}
{{- if .enabled }}
{{- if eq (toString .kind) "VMServiceScrape" }}
apiVersion: operator.victoriametrics.com/v1beta1
kind: VMServiceScrape
{{- else }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
{{- end }}
metadata:
  name: incident-commander
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
    {{- with .additionalLabels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  jobLabel: app.kubernetes.io/part-of
  podTargetLabels: [app.kubernetes.io/component]
  selector:
    matchLabels:
      {{- include "incident-commander.selector" $ | nindent 6 }}
  endpoints:
    - port: metrics
      {{- with .interval }}
      interval: {{ . }}
      {{- end }}
    {{- /* Only a standalone gateway is scraped on its own port. In all-in-one mode that would scrape the shared registry twice. */}}
    {{- if not $.Values.allInOne.enabled }}
    - port: http
      {{- if include "incident-commander.gatewayTls" $ }}
      scheme: https
      # Pods are scraped by IP address, but the certificate is issued for the Service name.
      tlsConfig:
        serverName: gateway.{{ $.Release.Namespace }}
        {{- with .gatewayCaKey }}
        ca: {secret: {name: {{ include "incident-commander.gatewayTls" $ }}, key: {{ . }}}}
        {{- end }}
      {{- end }}
      {{- with .interval }}
      interval: {{ . }}
      {{- end }}
{{- end }}
{{- end }}
{{- end }}

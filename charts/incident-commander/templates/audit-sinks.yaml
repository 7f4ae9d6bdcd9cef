{{- if .Values.audit.sinks }}
# Audit sink configuration. Passwords are mounted from Secrets into the same directory.
apiVersion: v1
kind: ConfigMap
metadata:
  name: audit-sinks
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
data:
  sinks.yaml: |
    {{- include "incident-commander.auditSinks" . | nindent 4 }}
{{- end }}

apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "metadata" . | nindent 2 }}
data:
  {{- range $key, $value := .Values.config }}
  {{ $key }}: {{ quote $value }}
  {{- end }}

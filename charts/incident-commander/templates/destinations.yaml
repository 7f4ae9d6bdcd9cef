{{- if .Values.notifications.destinations }}
# Notification destinations. URLs and tokens are mounted from Secrets into the same directory.
apiVersion: v1
kind: ConfigMap
metadata:
  name: notification-destinations
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
data:
  destinations.yaml: |
    {{- include "incident-commander.destinations" . | nindent 4 }}
{{- end }}

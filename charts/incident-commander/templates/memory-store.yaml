{{- if (.Values.memory).store }}
# The store of past incidents. Credentials are mounted from Secrets into the same directory.
apiVersion: v1
kind: ConfigMap
metadata:
  name: memory-store
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
data:
  store.yaml: |
    {{- include "incident-commander.memoryStore" . | nindent 4 }}
{{- end }}

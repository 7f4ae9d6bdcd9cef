{{- with .Values.logStore }}
# The log store. Its Secrets are mounted into the same directory.
apiVersion: v1
kind: ConfigMap
metadata:
  name: log-store
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
data:
  store.yaml: |
    {{- (include "incident-commander.products" (dict "folder" "/var/run/incident-commander/log-store" "products" (dict "store" .)) | fromYaml).store | toYaml | nindent 4 }}
{{- end }}

apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "metadata" . | nindent 2 }}
data:
  config.yml: |
    {{- toYaml .Values.configData | nindent 4 }}
    {{- if .Values.auth.username }}
    auth:
      htpasswd: {realm: Registry, path: /auth/htpasswd}
    {{- end }}

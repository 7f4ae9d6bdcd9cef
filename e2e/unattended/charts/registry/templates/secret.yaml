apiVersion: v1
kind: Secret
metadata:
  {{- include "metadata" . | nindent 2 }}
stringData:
  haSharedSecret: reference-only
  {{- if .Values.auth.username }}
  htpasswd: {{ htpasswd .Values.auth.username .Values.auth.password | quote }}
  {{- end }}

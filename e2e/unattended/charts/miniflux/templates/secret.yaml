apiVersion: v1
kind: Secret
metadata:
  {{- include "metadata" . | nindent 2 }}
stringData:
  DATABASE_URL: {{ include "databaseUrl" . | quote }}

apiVersion: v1
kind: Secret
metadata:
  {{- include "metadata" . | nindent 2 }}
stringData:
  password: {{ quote .Values.auth.password }}

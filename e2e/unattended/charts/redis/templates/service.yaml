apiVersion: v1
kind: Service
metadata:
  {{- include "metadata" . | nindent 2 }}
spec:
  selector:
    {{- include "selectorLabels" . | nindent 4 }}
  ports:
    - {name: redis, port: 6379, targetPort: redis}

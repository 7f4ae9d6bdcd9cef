apiVersion: v1
kind: Service
metadata:
  {{- include "metadata" . | nindent 2 }}
spec:
  selector:
    {{- include "selectorLabels" . | nindent 4 }}
  ports:
    - {name: http, port: 5000, targetPort: http}
    - {name: metrics, port: 5001, targetPort: metrics}

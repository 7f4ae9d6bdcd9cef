apiVersion: v1
kind: Service
metadata:
  {{- include "metadata" . | nindent 2 }}
spec:
  selector:
    {{- include "selectorLabels" . | nindent 4 }}
  ports:
    - {name: http, port: 3000, targetPort: http}
    - {name: metrics, port: 9100, targetPort: http}

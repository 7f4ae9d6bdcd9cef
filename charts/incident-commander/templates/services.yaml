# The Service that Alertmanager posts to.
apiVersion: v1
kind: Service
metadata:
  name: gateway
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
    app.kubernetes.io/component: gateway
  {{- with .Values.gateway.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.gateway.service.type }}
  selector:
    {{- include "incident-commander.selector" . | nindent 4 }}
    app.kubernetes.io/component: {{ .Values.allInOne.enabled | ternary "all-in-one" "gateway" }}
  ports:
    - {name: http, port: {{ .Values.gateway.service.port }}, targetPort: http}
---
# Lets Prometheus discover every pod that exposes metrics. The gateway serves its metrics on its own port.
apiVersion: v1
kind: Service
metadata:
  name: metrics
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
    app.kubernetes.io/component: metrics
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "incident-commander.selector" . | nindent 4 }}
  ports:
    - {name: metrics, port: 8081, targetPort: metrics}

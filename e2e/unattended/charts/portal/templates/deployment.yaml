apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "metadata" . | nindent 2 }}
  {{- with .Values.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  replicas: {{ .Values.replicaCount }}
  strategy: {{ toJson .Values.strategy }}
  selector:
    matchLabels:
      {{- include "selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "labels" . | nindent 8 }}
      annotations:
        checksum/configmap: {{ include (print $.Template.BasePath "/configmap.yaml") . | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 10
      containers:
        - name: portal
          image: {{ include "image" . }}
          command: [caddy, run, --config, /etc/portal/Caddyfile]
          env:
            {{- range $name, $value := .Values.env }}
            - {name: {{ $name }}, value: {{ quote $value }}}
            {{- end }}
          ports: [{name: http, containerPort: 8080}, {name: metrics, containerPort: 9180}]
          resources: {{ toJson .Values.resources }}
          readinessProbe: {httpGet: {path: /healthz, port: metrics}, periodSeconds: 5, timeoutSeconds: 8}
          livenessProbe: {httpGet: {path: /healthz, port: metrics}, periodSeconds: 30, timeoutSeconds: 8}
          lifecycle: {preStop: {sleep: {seconds: 3}}}
          volumeMounts: [{name: config, mountPath: /etc/portal}]
      volumes:
        - name: config
          configMap: {name: {{ include "fullname" . }}}

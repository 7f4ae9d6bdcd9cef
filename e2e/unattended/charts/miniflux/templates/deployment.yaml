apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "metadata" . | nindent 2 }}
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
        checksum/secret: {{ include (print $.Template.BasePath "/secret.yaml") . | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 10
      containers:
        - name: miniflux
          image: {{ include "image" . }}
          command: [miniflux]
          envFrom:
            - configMapRef: {name: {{ .Release.Name }}}
            - secretRef: {name: {{ .Release.Name }}}
          {{- with .Values.extraEnv }}
          env: {{ toJson . }}
          {{- end }}
          ports: [{name: http, containerPort: 8080}]
          resources: {{ toJson .Values.resources }}
          livenessProbe: {{ toJson .Values.livenessProbe }}
          readinessProbe: {{ toJson .Values.readinessProbe }}
          lifecycle: {preStop: {sleep: {seconds: 3}}}

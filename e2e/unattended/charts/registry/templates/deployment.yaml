apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "metadata" . | nindent 2 }}
spec:
  replicas: {{ .Values.replicaCount }}
  strategy: {type: RollingUpdate}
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
        - name: registry
          image: {{ include "image" . }}
          command: [docker-registry, serve, /etc/registry/config.yml]
          env:
            - name: REGISTRY_HTTP_SECRET
              valueFrom:
                secretKeyRef: {name: {{ .Release.Name }}, key: haSharedSecret}
          ports: [{name: http, containerPort: 5000}, {name: metrics, containerPort: 5001}]
          resources: {{ toJson .Values.resources }}
          readinessProbe: {httpGet: {path: /debug/health, port: metrics}, periodSeconds: 5, timeoutSeconds: 8}
          livenessProbe: {httpGet: {path: /debug/health, port: metrics}, periodSeconds: 30, timeoutSeconds: 8}
          lifecycle: {preStop: {sleep: {seconds: 3}}}
          volumeMounts:
            - {name: config, mountPath: /etc/registry}
            - {name: data, mountPath: /var/lib/registry}
            {{- if .Values.auth.username }}
            - {name: auth, mountPath: /auth}
            {{- end }}
      volumes:
        - name: config
          configMap: {name: {{ .Release.Name }}}
        - name: data
          {{- if .Values.persistence.enabled }}
          persistentVolumeClaim: {claimName: {{ .Release.Name }}}
          {{- else }}
          emptyDir: {}
          {{- end }}
        {{- if .Values.auth.username }}
        - name: auth
          secret: {secretName: {{ .Release.Name }}}
        {{- end }}

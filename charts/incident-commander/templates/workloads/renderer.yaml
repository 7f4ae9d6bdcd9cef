{{- if (.Values.gitOps).repositories }}
{{- $settings := .Values.gitOps.renderer | default dict }}
# The renderer runs tenants' templates. It has its own pod even in all-in-one mode, with no token, Secret or mesh identity.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: renderer
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
    app.kubernetes.io/component: renderer
spec:
  replicas: {{ $settings.replicas | default 1 }}
  revisionHistoryLimit: 5
  selector:
    matchLabels:
      {{- include "incident-commander.selector" . | nindent 6 }}
      app.kubernetes.io/component: renderer
  template:
    metadata:
      {{- include "incident-commander.metadataWithoutSidecar" (dict "root" . "component" "renderer") | nindent 6 }}
    spec:
      {{- set (include "incident-commander.podSettings" . | fromYaml) "automountServiceAccountToken" false | toYaml | nindent 6 }}
      serviceAccountName: renderer
      # The pause container then reaps the Helm processes of a killed Kustomize.
      shareProcessNamespace: true
      topologySpreadConstraints:
        {{- include "incident-commander.topologySpread" (dict "root" . "component" "renderer" "replicas" ($settings.replicas | default 1)) | trim | nindent 8 }}
      containers:
        - name: renderer
          {{- include "incident-commander.containerSettings" . | nindent 10 }}
          args:
            - renderer
            {{- range $settings.sources }}
            - {{ print "--source=" . | quote }}
            {{- end }}
          env:
            - {name: INCIDENT_COMMANDER_RENDERER_BIND, value: "0.0.0.0:8082"}
            {{- range $name, $value := .Values.extraEnv }}
            {{- if and $settings.sources (has (upper $name) (list "HTTP_PROXY" "HTTPS_PROXY" "NO_PROXY")) }}
            - {name: {{ $name }}, value: {{ quote $value }}}
            {{- end }}
            {{- end }}
            {{- if $settings.caConfigMap }}
            - {name: SSL_CERT_FILE, value: /var/run/incident-commander/ca/ca.crt}
            {{- end }}
          ports:
            - {name: render, containerPort: 8082}
          startupProbe: {httpGet: {path: /healthz, port: 8082}, timeoutSeconds: 5, periodSeconds: 2, failureThreshold: 300}
          livenessProbe: {httpGet: {path: /healthz, port: 8082}, timeoutSeconds: 5, periodSeconds: 15, failureThreshold: 8}
          readinessProbe: {httpGet: {path: /readyz, port: 8082}, timeoutSeconds: 5, periodSeconds: 5}
          resources: {{ toJson $settings.resources }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            {{- if $settings.caConfigMap }}
            - {name: ca, mountPath: /var/run/incident-commander/ca, readOnly: true}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {sizeLimit: 512Mi}}
        {{- with $settings.caConfigMap }}
        - {name: ca, configMap: {name: {{ quote . }}}}
        {{- end }}
---
{{ include "incident-commander.serviceAccount" (dict "root" . "component" "renderer") }}
---
apiVersion: v1
kind: Service
metadata:
  name: renderer
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "incident-commander.selector" . | nindent 4 }}
    app.kubernetes.io/component: renderer
  ports:
    - {name: render, port: 8082, targetPort: render}
{{- end }}

{{/*
One Deployment: {root, component, settings, args, port, scheme, env, volumes, mounts, withoutMetrics}.
component names the Deployment, its pods and its ServiceAccount; settings are its values (replicas, resources).
*/}}
{{- define "incident-commander.deployment" -}}
{{- $root := .root -}}
{{- $replicas := .settings.replicas | default 1 | int -}}
{{- $prometheus := include "incident-commander.prometheusParts" . | fromYaml -}}
{{- $traceStore := include "incident-commander.traceStoreParts" . | fromYaml -}}
{{- $investigation := include "incident-commander.investigationParts" . | fromYaml -}}
{{- $tracing := include "incident-commander.tracingParts" . | fromYaml -}}
{{- $hasClaim := include "incident-commander.hasVolumeClaim" .volumes -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .component }}
  namespace: {{ $root.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $root | nindent 4 }}
    app.kubernetes.io/component: {{ .component }}
spec:
  {{- if not (.settings.autoscaling).enabled }}
  replicas: {{ $replicas }}
  {{- end }}
  revisionHistoryLimit: 5
  strategy:
    type: RollingUpdate
    {{- if $hasClaim }}
    # Stop the old pod first, because most disks attach to only one node.
    rollingUpdate: {maxSurge: 0, maxUnavailable: 1}
    {{- else }}
    # Start the new pod before stopping the old one. The new pod becomes leader when the old one releases the Lease.
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
    {{- end }}
  selector:
    matchLabels:
      {{- include "incident-commander.selector" $root | nindent 6 }}
      app.kubernetes.io/component: {{ .component }}
  template:
    metadata:
      labels:
        {{- with $root.Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- include "incident-commander.labels" $root | nindent 8 }}
        app.kubernetes.io/component: {{ .component }}
        {{- if hasPrefix "agent-" .component }}
        incidentcommander.io/voter: "true"
        {{- end }}
      {{- $annotations := merge (deepCopy $root.Values.podAnnotations) (.annotations | default dict) ($investigation.annotations | default dict) }}
      {{- if and $root.Values.metrics.scrapeAnnotations (not .withoutMetrics) }}
      {{- $scrape := dict "prometheus.io/scrape" "true" "prometheus.io/port" (toString .port) "prometheus.io/path" "/metrics" "prometheus.io/scheme" (lower .scheme) }}
      {{- $annotations = mergeOverwrite $annotations $scrape }}
      {{- end }}
      {{- with $annotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "incident-commander.podSettings" $root | nindent 6 }}
      serviceAccountName: {{ .component }}
      # Time to finish work in progress and release the Lease.
      terminationGracePeriodSeconds: 60
      topologySpreadConstraints:
        {{- include "incident-commander.topologySpread" (dict "root" $root "component" .component "replicas" $replicas "hasClaim" $hasClaim) | trim | nindent 8 }}
      containers:
        - name: {{ .component }}
          {{- include "incident-commander.containerSettings" $root | nindent 10 }}
          args: [{{ join ", " .args }}]
          env:
            {{- include "incident-commander.env" $root | nindent 12 }}
            {{- range concat $prometheus.env $traceStore.env ($investigation.env | default list) ($tracing.env | default list) (.env | default list) }}
            - {{ toYaml . | nindent 14 | trim }}
            {{- end }}
          ports:
            {{- range $name, $port := .ports }}
            - {name: {{ $name }}, containerPort: {{ $port }}}
            {{- end }}
          {{- range $probe, $path := dict "startupProbe" "/healthz" "livenessProbe" "/healthz" "readinessProbe" "/readyz" }}
          {{ $probe }}:
            httpGet: {path: {{ $path }}, port: {{ $.port }}, scheme: {{ $.scheme }}}
            timeoutSeconds: 5
            {{- if eq $probe "startupProbe" }}
            periodSeconds: 2
            {{- /* Ten minutes: on a CPU-starved node, a restart only repeats the start-up work. */}}
            failureThreshold: 300
            {{- else if eq $probe "livenessProbe" }}
            periodSeconds: 15
            failureThreshold: 8
            {{- else }}
            periodSeconds: 5
            {{- end }}
          {{- end }}
          {{- with .lifecycle }}
          lifecycle:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          resources:
            {{- toYaml .settings.resources | nindent 12 }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            {{- range concat $prometheus.mounts $traceStore.mounts ($investigation.mounts | default list) ($tracing.mounts | default list) (.mounts | default list) }}
            - {{ toYaml . | nindent 14 | trim }}
            {{- end }}
      volumes:
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
        {{- range concat $prometheus.volumes $traceStore.volumes ($investigation.volumes | default list) ($tracing.volumes | default list) (.volumes | default list) }}
        - {{ toYaml . | nindent 10 | trim }}
        {{- end }}
{{- end }}

{{/* Settings for every pod, including hooks and tests: the "restricted" Pod Security Standard and scheduling. */}}
{{- define "incident-commander.podSettings" -}}
automountServiceAccountToken: true
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  {{- if not (include "incident-commander.openshift" .) }}
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  {{- end }}
  seccompProfile: {type: RuntimeDefault}
{{- with .Values.imagePullSecrets }}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ . }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
tolerations:
  {{- include "incident-commander.tolerations" . | nindent 2 }}
{{- with .Values.affinity }}
affinity:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* Settings for the pod of a hook. It omits a critical priority class, because hooks run before its ResourceQuota exists. */}}
{{- define "incident-commander.hookPodSettings" -}}
{{- $settings := include "incident-commander.podSettings" . | fromYaml -}}
{{- if include "incident-commander.hasCriticalPriority" . }}{{ $settings = omit $settings "priorityClassName" }}{{ end -}}
{{- toYaml $settings -}}
{{- end }}

{{/*
Labels and annotations for a pod that must not get a service mesh's sidecar. Arguments: {root, component}.
A sidecar keeps a hook from completing, and cuts its init containers off from the API server.
*/}}
{{- define "incident-commander.metadataWithoutSidecar" -}}
{{- $labels := dict "app.kubernetes.io/component" .component "sidecar.istio.io/inject" "false" "kuma.io/sidecar-injection" "disabled" -}}
{{- $annotations := dict "linkerd.io/inject" "disabled" "consul.hashicorp.com/connect-inject" "false" -}}
labels:
  {{- merge $labels (include "incident-commander.labels" .root | fromYaml) (.root.Values.podLabels | default dict) | toYaml | nindent 2 }}
annotations:
  {{- merge $annotations (.root.Values.podAnnotations | default dict) | toYaml | nindent 2 }}
{{- end }}

{{- define "incident-commander.containerSettings" -}}
image: {{ include "incident-commander.image" . }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- define "incident-commander.env" -}}
- name: INCIDENT_COMMANDER_NAMESPACE
  valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
- {name: INCIDENT_COMMANDER_LOG_LEVEL, value: {{ .Values.logLevel }}}
{{- /* Iterate over all known actions, not the values: Helm drops a null value, which also removes the action's permissions. */}}
{{- $disabled := list }}
{{- $enabled := .Values.actions | default dict }}
{{- range $action, $_ := .Files.Get "files/actions.yaml" | fromYaml }}
{{- if not (get $enabled $action) }}
{{- $disabled = append $disabled $action }}
{{- end }}
{{- end }}
{{- with and $enabled.SetField .Values.customResourceFields }}
- {name: INCIDENT_COMMANDER_CUSTOM_RESOURCE_FIELDS, value: {{ toJson . | quote }}}
{{- end }}
- {name: INCIDENT_COMMANDER_PRESET, value: {{ .Values.preset }}}
- {name: INCIDENT_COMMANDER_REVERT_OBJECTS, value: {{ include "incident-commander.revertsObjects" . | empty | not | quote }}}
- {name: INCIDENT_COMMANDER_DISABLED_ACTIONS, value: {{ join "," $disabled | quote }}}
{{- with .Values.changes.resources }}
- {name: INCIDENT_COMMANDER_CHANGES_RESOURCES, value: {{ join "," . | quote }}}
{{- end }}
{{- if .Values.changes.storeEmails }}
- {name: INCIDENT_COMMANDER_CHANGES_STORE_EMAILS, value: "true"}
{{- end }}
{{- with .Values.clusterLabels }}
{{- $labels := list }}
{{- range $name, $value := . }}
{{- $labels = append $labels (printf "%s=%s" $name $value) }}
{{- end }}
- {name: INCIDENT_COMMANDER_CLUSTER_LABELS, value: {{ join "," $labels | quote }}}
{{- end }}
{{- range $name, $value := .Values.extraEnv }}
- {name: {{ $name }}, value: {{ $value | quote }}}
{{- end }}
{{- end }}

{{/* The components that get neither Prometheus' settings and credentials nor egress to it. */}}
{{- define "incident-commander.withoutPrometheus" -}}
[executor, gateway, {{ if include "incident-commander.hasHelmRunner" . }}helm-runner, {{ end }}{{ if (.Values.gitOps).repositories }}renderer, {{ end }}setup]
{{- end }}

{{/* Map of env, volumes and mounts for components that query Prometheus; empty for others. Arguments: {root, component}. */}}
{{- define "incident-commander.prometheusParts" -}}
{{- $found := dict "env" list "volumes" list "mounts" list -}}
{{- with .root.Values.prometheus -}}
{{- if and .url (not (has $.component (include "incident-commander.withoutPrometheus" $.root | fromYamlArray))) -}}
{{- $_ := set $found "env" (append $found.env (dict "name" "INCIDENT_COMMANDER_PROMETHEUS_URL" "value" .url)) -}}
{{- $headers := list -}}
{{- range $name, $value := .headers -}}
{{- $headers = append $headers (printf "%s=%s" $name $value) -}}
{{- end -}}
{{- with $headers -}}
{{- $_ := set $found "env" (append $found.env (dict "name" "INCIDENT_COMMANDER_PROMETHEUS_HEADERS" "value" (join "," .))) -}}
{{- end -}}
{{- with (.sigv4).region -}}
{{- $_ := set $found "env" (append $found.env (dict "name" "INCIDENT_COMMANDER_PROMETHEUS_SIGV4_REGION" "value" .)) -}}
{{- end -}}
{{- if not .shared -}}
{{- $_ := set $found "env" (append $found.env (dict "name" "INCIDENT_COMMANDER_PROMETHEUS_SHARED" "value" "false")) -}}
{{- end -}}
{{- range $setting, $secret := dict "CA" .caSecret "HEADERS" .headersSecret "TOKEN" .tokenSecret -}}
{{- if $secret.name -}}
{{- $name := printf "prometheus-%s" (lower $setting) -}}
{{- $path := printf "/var/run/incident-commander/%s" $name -}}
{{- $items := list (dict "key" $secret.key "path" "value") -}}
{{- $_ := set $found "env" (append $found.env (dict "name" (printf "INCIDENT_COMMANDER_PROMETHEUS_%s_FILE" $setting) "value" (printf "%s/value" $path))) -}}
{{- $_ := set $found "volumes" (append $found.volumes (dict "name" $name "secret" (dict "secretName" $secret.name "defaultMode" 0440 "items" $items))) -}}
{{- $_ := set $found "mounts" (append $found.mounts (dict "name" $name "mountPath" $path "readOnly" true)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toYaml $found -}}
{{- end }}

{{/* Map of env, volumes and mounts for the component that reads the trace store; empty for others. Arguments: {root, component}. */}}
{{- define "incident-commander.traceStoreParts" -}}
{{- $parts := dict "env" list "volumes" list "mounts" list -}}
{{- with .root.Values.traceStore -}}
{{- if and .jaegerUrl .tempoUrl }}{{ fail "traceStore.jaegerUrl and traceStore.tempoUrl are both set; set one of them" }}{{ end -}}
{{- if and (or .jaegerUrl .tempoUrl) (has $.component (list "agent-diagnosis" "all-in-one" "investigator" "mcp")) -}}
{{- $settings := dict "JAEGER_URL" .jaegerUrl "TEMPO_URL" .tempoUrl "TRACES_NAMESPACE" .namespace -}}
{{- range $setting, $secret := dict "CA" .caSecret "HEADERS" .headersSecret -}}
{{- if ($secret).name -}}
{{- $name := printf "trace-store-%s" (lower $setting) -}}
{{- $path := printf "/var/run/incident-commander/%s" $name -}}
{{- $items := list (dict "key" $secret.key "path" "value") -}}
{{- $_ := set $settings (printf "TRACES_%s_FILE" $setting) (printf "%s/value" $path) -}}
{{- $_ := set $parts "volumes" (append $parts.volumes (dict "name" $name "secret" (dict "secretName" $secret.name "defaultMode" 0440 "items" $items))) -}}
{{- $_ := set $parts "mounts" (append $parts.mounts (dict "name" $name "mountPath" $path "readOnly" true)) -}}
{{- end -}}
{{- end -}}
{{- range $name, $value := $settings -}}
{{- if $value }}{{ $_ := set $parts "env" (append $parts.env (dict "name" (print "INCIDENT_COMMANDER_" $name) "value" $value)) }}{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toYaml $parts -}}
{{- end }}

{{/* Map of env, volumes and mounts for components that export traces; empty for others. Arguments: {root, component}. */}}
{{- define "incident-commander.tracingParts" -}}
{{- $tracing := .root.Values.tracing | default dict -}}
{{- if and $tracing.endpoint (not (has .component (list "console" "detector" "investigator" "mcp" "scanner"))) -}}
env:
  - {name: OTEL_EXPORTER_OTLP_ENDPOINT, value: {{ $tracing.endpoint | quote }}}
  - {name: OTEL_TRACES_SAMPLER, value: parentbased_traceidratio}
  - {name: OTEL_TRACES_SAMPLER_ARG, value: {{ dig "sampleRatio" 1 $tracing | quote }}}
  {{- if ($tracing.headersSecret).name }}
  - name: OTEL_EXPORTER_OTLP_HEADERS
    valueFrom: {secretKeyRef: {{ toJson $tracing.headersSecret }}}
  {{- end }}
  {{- if ($tracing.caSecret).name }}
  - {name: OTEL_EXPORTER_OTLP_CERTIFICATE, value: /var/run/incident-commander/tracing-ca/value}
volumes:
  - name: tracing-ca
    secret:
      secretName: {{ $tracing.caSecret.name | quote }}
      defaultMode: 0440
      items: [{key: {{ $tracing.caSecret.key | quote }}, path: value}]
mounts:
  - {name: tracing-ca, mountPath: /var/run/incident-commander/tracing-ca, readOnly: true}
  {{- end }}
{{- end -}}
{{- end }}

{{/* Name of the gateway's TLS Secret; empty if TLS is disabled. */}}
{{- define "incident-commander.gatewayTls" -}}
{{- if .Values.gateway.tls.secretName -}}
{{ .Values.gateway.tls.secretName }}
{{- else if .Values.gateway.tls.certManager.enabled -}}
gateway-tls
{{- end -}}
{{- end }}

{{- define "incident-commander.gatewayScheme" -}}
{{ if include "incident-commander.gatewayTls" . }}HTTPS{{ else }}HTTP{{ end }}
{{- end }}

{{/* Map of env, volumes and mounts for the pod that runs the gateway. */}}
{{- define "incident-commander.gatewayParts" -}}
env:
  - {name: INCIDENT_COMMANDER_GATEWAY_BIND, value: "0.0.0.0:8080"}
  {{- with (.Values.alertPolling).url }}
  - {name: INCIDENT_COMMANDER_ALERT_POLLING_URL, value: {{ quote . }}}
  {{- with $.Values.alertPolling.matchers }}
  - {name: INCIDENT_COMMANDER_ALERT_POLLING_MATCHERS, value: {{ join "\n" . | quote }}}
  {{- end }}
  {{- if and ($.Values.prometheus.sigv4).region (not (and $.Values.allInOne.enabled $.Values.prometheus.url)) }}
  - {name: INCIDENT_COMMANDER_PROMETHEUS_SIGV4_REGION, value: {{ quote $.Values.prometheus.sigv4.region }}}
  {{- end }}
  {{- end }}
  {{- if include "incident-commander.gatewayTls" . }}
  - {name: INCIDENT_COMMANDER_GATEWAY_TLS_CERT_FILE, value: /var/run/incident-commander/tls/tls.crt}
  - {name: INCIDENT_COMMANDER_GATEWAY_TLS_KEY_FILE, value: /var/run/incident-commander/tls/tls.key}
  {{- end }}
{{- with include "incident-commander.gatewayTls" . }}
volumes:
  - name: tls
    secret: {secretName: {{ . }}, defaultMode: 0440}
mounts:
  - {name: tls, mountPath: /var/run/incident-commander/tls, readOnly: true}
{{- else }}
volumes: []
mounts: []
{{- end }}
{{- end }}

{{/* Integration config with each Secret reference {name, key} replaced by its mount path. Arguments: {folder, products}. */}}
{{- define "incident-commander.products" -}}
{{- $found := dict -}}
{{- range $name, $options := .products -}}
{{- $told := dict -}}
{{- range $option, $value := $options -}}
{{- if and (hasSuffix "File" $option) (kindIs "string" $value) (regexMatch "^[^/]+$|://" (toString $value)) -}}
{{- fail (printf "%s of %s (%s) is not a path, and would be stored in a ConfigMap; put the credential in a Secret and set %s: {name: SECRET, key: KEY}" $option $name (base $.folder) $option) -}}
{{- end -}}
{{- $path := printf "%s/%s/%s" $.folder $name $option -}}
{{- $_ := set $told $option (kindIs "map" $value | ternary $path $value) -}}
{{- end -}}
{{- $_ := set $found $name $told -}}
{{- end -}}
{{- toYaml $found -}}
{{- end }}

{{/* Projected volume sources for an integration's config directory, under "sources". Arguments: {configMap, products}. */}}
{{- define "incident-commander.productSources" -}}
{{- $sources := list (dict "configMap" (dict "name" .configMap)) -}}
{{- range $name, $options := .products -}}
{{- range $option, $secret := $options -}}
{{- if kindIs "map" $secret -}}
{{- $item := dict "key" $secret.key "path" (printf "%s/%s" $name $option) -}}
{{- $sources = append $sources (dict "secret" (dict "name" $secret.name "items" (list $item))) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toYaml (dict "sources" $sources) -}}
{{- end }}

{{/* Content of the notification destinations file. */}}
{{- define "incident-commander.destinations" -}}
{{- include "incident-commander.products" (dict "folder" "/var/run/incident-commander/destinations" "products" .Values.notifications.destinations) -}}
{{- end }}

{{/* Language model entries that may reference Secrets: the models, plus the guardrail under a reserved name. */}}
{{- define "incident-commander.languageModelProducts" -}}
{{- with .Values.languageModels -}}
{{- toYaml (merge (dict) .models (empty .guardrail | ternary (dict) (dict "_guardrail" .guardrail))) -}}
{{- end -}}
{{- end }}

{{/* Content of the audit sinks file. */}}
{{- define "incident-commander.auditSinks" -}}
{{- include "incident-commander.products" (dict "folder" "/var/run/incident-commander/audit-sinks" "products" .Values.audit.sinks) -}}
{{- end }}

{{/* Content of the memory store file. */}}
{{- define "incident-commander.memoryStore" -}}
{{- (include "incident-commander.products" (dict "folder" "/var/run/incident-commander/memory" "products" (dict "store" .Values.memory.store)) | fromYaml).store | toYaml -}}
{{- end }}

{{/* Content of the language models file. */}}
{{- define "incident-commander.languageModels" -}}
{{- $all := include "incident-commander.languageModelProducts" . | fromYaml -}}
{{- $models := include "incident-commander.products" (dict "folder" "/var/run/incident-commander/language-models" "products" $all) | fromYaml -}}
{{- $guardrail := get $models "_guardrail" -}}
{{- $_ := unset $models "_guardrail" -}}
{{- with .Values.languageModels -}}
{{- toYaml (dict "models" $models "tasks" .tasks "limits" .limits "guardrail" $guardrail "language" .language) -}}
{{- end -}}
{{- end }}

{{/* Map of env, volumes, mounts and annotations for the pod that handles notifications, audit sinks and language models. */}}
{{- define "incident-commander.notificationParts" -}}
{{- $found := dict "env" list "volumes" list "mounts" list "annotations" dict -}}
{{- with .Values.notifications.destinations -}}
{{- $folder := "/var/run/incident-commander/destinations" -}}
{{- $sources := (include "incident-commander.productSources" (dict "configMap" "notification-destinations" "products" .) | fromYaml).sources -}}
{{- $_ := set $found "env" (list (dict "name" "INCIDENT_COMMANDER_NOTIFY_DESTINATIONS_FILE" "value" (printf "%s/destinations.yaml" $folder))) -}}
{{- $_ := set $found "volumes" (list (dict "name" "destinations" "projected" (dict "defaultMode" 0440 "sources" $sources))) -}}
{{- $_ := set $found "mounts" (list (dict "name" "destinations" "mountPath" $folder "readOnly" true)) -}}
{{- /* The file is read only at startup. */ -}}
{{- $_ := set $found "annotations" (dict "incidentcommander.io/destinations" (include "incident-commander.destinations" $ | sha256sum)) -}}
{{- end -}}
{{- with .Values.audit.sinks -}}
{{- $folder := "/var/run/incident-commander/audit-sinks" -}}
{{- $sources := (include "incident-commander.productSources" (dict "configMap" "audit-sinks" "products" .) | fromYaml).sources -}}
{{- $_ := set $found "env" (append $found.env (dict "name" "INCIDENT_COMMANDER_AUDIT_SINKS_FILE" "value" (printf "%s/sinks.yaml" $folder))) -}}
{{- $_ := set $found "volumes" (append $found.volumes (dict "name" "audit-sinks" "projected" (dict "defaultMode" 0440 "sources" $sources))) -}}
{{- $_ := set $found "mounts" (append $found.mounts (dict "name" "audit-sinks" "mountPath" $folder "readOnly" true)) -}}
{{- with $.Values.audit.volumeClaim -}}
{{- $_ := set $found "volumes" (append $found.volumes (dict "name" "audit" "persistentVolumeClaim" (dict "claimName" .))) -}}
{{- $_ := set $found "mounts" (append $found.mounts (dict "name" "audit" "mountPath" "/var/lib/incident-commander/audit")) -}}
{{- end -}}
{{- $_ := set $found.annotations "incidentcommander.io/audit-sinks" (include "incident-commander.auditSinks" $ | sha256sum) -}}
{{- end -}}
{{- with (.Values.memory).store -}}
{{- $folder := "/var/run/incident-commander/memory" -}}
{{- $sources := (include "incident-commander.productSources" (dict "configMap" "memory-store" "products" (dict "store" .)) | fromYaml).sources -}}
{{- $_ := set $found "env" (append $found.env (dict "name" "INCIDENT_COMMANDER_MEMORY_STORE" "value" (printf "%s/store.yaml" $folder))) -}}
{{- $_ := set $found "volumes" (append $found.volumes (dict "name" "memory" "projected" (dict "defaultMode" 0440 "sources" $sources))) -}}
{{- $_ := set $found "mounts" (append $found.mounts (dict "name" "memory" "mountPath" $folder "readOnly" true)) -}}
{{- $_ := set $found.annotations "incidentcommander.io/memory-store" (include "incident-commander.memoryStore" $ | sha256sum) -}}
{{- end -}}
{{- with (.Values.memory).volumeClaim -}}
{{- $folder := "/var/lib/incident-commander/memory" -}}
{{- $_ := set $found "env" (append $found.env (dict "name" "INCIDENT_COMMANDER_MEMORY_STORE" "value" (printf "%s/memory.db" $folder))) -}}
{{- $_ := set $found "volumes" (append $found.volumes (dict "name" "memory" "persistentVolumeClaim" (dict "claimName" .))) -}}
{{- $_ := set $found "mounts" (append $found.mounts (dict "name" "memory" "mountPath" $folder)) -}}
{{- end -}}
{{- with .Values.languageModels.models -}}
{{- $folder := "/var/run/incident-commander/language-models" -}}
{{- $sources := (include "incident-commander.productSources" (dict "configMap" "language-models" "products" (include "incident-commander.languageModelProducts" $ | fromYaml)) | fromYaml).sources -}}
{{- $_ := set $found "env" (append $found.env (dict "name" "INCIDENT_COMMANDER_LANGUAGE_MODELS_FILE" "value" (printf "%s/language-models.yaml" $folder))) -}}
{{- $_ := set $found "volumes" (append $found.volumes (dict "name" "language-models" "projected" (dict "defaultMode" 0440 "sources" $sources))) -}}
{{- $_ := set $found "mounts" (append $found.mounts (dict "name" "language-models" "mountPath" $folder "readOnly" true)) -}}
{{- $_ := set $found.annotations "incidentcommander.io/language-models" (include "incident-commander.languageModels" $ | sha256sum) -}}
{{- end -}}
{{- if and (.Values.console).enabled .Values.console.url -}}
{{- $_ := set $found "env" (append $found.env (dict "name" "INCIDENT_COMMANDER_CONSOLE_URL" "value" .Values.console.url)) -}}
{{- end -}}
{{- if .Values.notifications.people -}}
{{- $folder := "/var/run/incident-commander/people" -}}
{{- $_ := set $found "env" (append $found.env (dict "name" "INCIDENT_COMMANDER_NOTIFY_PEOPLE_FILE" "value" (printf "%s/people.yaml" $folder))) -}}
{{- $_ := set $found "volumes" (append $found.volumes (dict "name" "people" "configMap" (dict "name" "notification-people"))) -}}
{{- $_ := set $found "mounts" (append $found.mounts (dict "name" "people" "mountPath" $folder "readOnly" true)) -}}
{{- end -}}
{{- with .Values.notifications -}}
{{- if .destinations -}}
{{- with .alertmanagerUrl -}}
{{- $_ := set $found "env" (append $found.env (dict "name" "INCIDENT_COMMANDER_ALERTMANAGER_URL" "value" .)) -}}
{{- end -}}
{{- $links := list -}}
{{- range $name, $address := .links -}}
{{- $links = append $links (printf "%s=%s" $name $address) -}}
{{- end -}}
{{- with $links -}}
{{- $_ := set $found "env" (append $found.env (dict "name" "INCIDENT_COMMANDER_NOTIFY_LINKS" "value" (join "," .))) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toYaml $found -}}
{{- end }}

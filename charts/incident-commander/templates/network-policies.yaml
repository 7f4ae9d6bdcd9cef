{{- /* The TCP port of a URL: the explicit one, or the default of its scheme. */ -}}
{{- define "incident-commander.urlPort" -}}
{{- $authority := regexReplaceAll "^[A-Za-z0-9]+://" . "" | regexFind "^[^/?#]*" -}}
{{- $defaults := dict "https://" "443" "postgres://" "5432" "postgresql://" "5432" -}}
{{- regexFind ":[0-9]+$" $authority | trimPrefix ":" | default (get $defaults (regexFind "^[a-z]+://" (lower .))) | default "80" -}}
{{- end -}}
{{- define "incident-commander.podIdentityEgress" -}}
# Without static credentials, AWS clients get theirs from the EKS Pod Identity agent on the node.
- ports: [{port: 80, protocol: TCP}]
  to:
    - ipBlock: {cidr: 169.254.170.23/32}
    - ipBlock: {cidr: "fd00:ec2::23/128"}
{{- end -}}
{{- with .Values.networkPolicies }}
{{- if .enabled }}
# Baseline for all pods: allow metrics scrapes and egress to DNS and the API server. The policies below add to it.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: incident-commander
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "incident-commander.selector" $ | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 8081, protocol: TCP}]
      {{- with .metricsFrom }}
      from:
        {{- toYaml . | nindent 8 }}
        # The chart's own test.
        - podSelector:
            matchLabels:
              {{- include "incident-commander.selector" $ | nindent 14 }}
      {{- end }}
  egress:
    - ports:
        {{- range ternary (list 53 5353) (list 53) (include "incident-commander.openshift" $ | empty | not) }}
        - {port: {{ . }}, protocol: UDP}
        - {port: {{ . }}, protocol: TCP}
        {{- end }}
    - ports:
        {{- range .apiServerPorts }}
        - {port: {{ . }}, protocol: TCP}
        {{- end }}
    {{- $proxyPorts := list }}
    {{- range $name, $value := $.Values.extraEnv }}
    {{- if and $value (has (upper $name) (list "HTTP_PROXY" "HTTPS_PROXY")) }}
    {{- $proxyPorts = append $proxyPorts (include "incident-commander.urlPort" (toString $value)) }}
    {{- end }}
    {{- end }}
    {{- range uniq $proxyPorts }}
    # The proxy in extraEnv, which applies to every pod.
    - ports: [{port: {{ . }}, protocol: TCP}]
    {{- end }}
    {{- with .extraEgress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
---
# Alerts, and the gateway's own metrics.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: gateway
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "incident-commander.selector" $ | nindent 6 }}
      app.kubernetes.io/component: {{ $.Values.allInOne.enabled | ternary "all-in-one" "gateway" }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 8080, protocol: TCP}]
      {{- if .alertsFrom }}
      from:
        {{- toYaml .alertsFrom | nindent 8 }}
        {{- with .metricsFrom }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        - podSelector:
            matchLabels:
              {{- include "incident-commander.selector" $ | nindent 14 }}
      {{- end }}
{{- range $component := list "detector" "scanner" }}
{{- if (index $.Values $component | default dict).enabled }}
---
# The {{ $component }} submits to the gateway.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $component }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "incident-commander.selector" $ | nindent 6 }}
      app.kubernetes.io/component: {{ $component }}
  policyTypes: [Egress]
  egress:
    - ports: [{port: 8080, protocol: TCP}]
      to:
        - podSelector:
            matchLabels:
              {{- include "incident-commander.selector" $ | nindent 14 }}
    {{- if and (eq $component "detector") $.Values.notifications.alertmanagerUrl }}
    # Silences.
    - ports: [{port: {{ include "incident-commander.urlPort" $.Values.notifications.alertmanagerUrl }}, protocol: TCP}]
      {{- with $.Values.networkPolicies.notificationsTo }}
      to:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- if ($.Values.prometheus.sigv4).region }}
    {{- include "incident-commander.podIdentityEgress" . | nindent 4 }}
    {{- end }}
    {{- end }}
{{- end }}
{{- end }}
{{- if ($.Values.console).enabled }}
---
# Ingress to the console, and its egress to the OIDC provider.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: console
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "incident-commander.selector" $ | nindent 6 }}
      app.kubernetes.io/component: console
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 8090, protocol: TCP}]
      {{- with .consoleFrom }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
  {{- with $.Values.console.oidc.issuer }}
  egress:
    - ports: [{port: {{ include "incident-commander.urlPort" . }}, protocol: TCP}]
  {{- end }}
{{- end }}
---
# Egress to Prometheus, for the coordinator, the agents and the console.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: prometheus
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "incident-commander.selector" $ | nindent 6 }}
    matchExpressions:
      - {key: app.kubernetes.io/component, operator: NotIn, values: [detector, executor, gateway, setup]}
  policyTypes: [Egress]
  egress:
    - ports:
        {{- $ports := dict }}
        {{- range .prometheusPorts }}{{ $_ := set $ports (toString .) true }}{{ end }}
        {{- with $.Values.prometheus.url }}
        {{- $url := urlParse . }}
        {{- $named := regexFind ":[0-9]+$" $url.host | trimPrefix ":" }}
        {{- $_ := set $ports ($named | default (eq $url.scheme "https" | ternary "443" "80")) true }}
        {{- end }}
        {{- range keys $ports | sortAlpha }}
        - {port: {{ . }}, protocol: TCP}
        {{- end }}
      {{- with .prometheusTo }}
      to:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- if ($.Values.prometheus.sigv4).region }}
    {{- include "incident-commander.podIdentityEgress" . | nindent 4 }}
    {{- end }}
{{- if ($.Values.gitOps).repositories }}
---
# Executor egress to the APIs of git hosting services.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: forges
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "incident-commander.selector" $ | nindent 6 }}
      app.kubernetes.io/component: {{ $.Values.allInOne.enabled | ternary "all-in-one" "executor" }}
  policyTypes: [Egress]
  egress:
    - ports:
        {{- $ports := list }}
        {{- range $.Values.gitOps.repositories }}
        {{- $ports = append $ports (include "incident-commander.urlPort" (.apiUrl | default .url)) }}
        {{- end }}
        {{- range uniq $ports }}
        - {port: {{ . }}, protocol: TCP}
        {{- end }}
      {{- with .forgesTo }}
      to:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
{{- $traceStore := or ($.Values.traceStore).jaegerUrl ($.Values.traceStore).tempoUrl }}
{{- if $traceStore }}
---
# Egress to the trace store, for the diagnosis agent.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: trace-store
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "incident-commander.selector" $ | nindent 6 }}
    matchExpressions:
      - {key: app.kubernetes.io/component, operator: In, values: [agent-diagnosis, all-in-one, investigator]}
  policyTypes: [Egress]
  egress:
    - ports: [{port: {{ include "incident-commander.urlPort" $traceStore }}, protocol: TCP}]
      {{- with .traceStoreTo }}
      to:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
{{- if ($.Values.tracing).endpoint }}
---
# Egress to the OpenTelemetry collector.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: tracing
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "incident-commander.selector" $ | nindent 6 }}
    matchExpressions:
      - {key: app.kubernetes.io/component, operator: NotIn, values: [console, detector, investigator, scanner, setup, test]}
  policyTypes: [Egress]
  egress:
    - ports: [{port: {{ include "incident-commander.urlPort" $.Values.tracing.endpoint }}, protocol: TCP}]
      {{- with .tracingTo }}
      to:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
{{- with .prometheusIngress }}
{{- if .namespace }}
---
# Admit the operator's pods to a Prometheus that restricts ingress. NetworkPolicies are additive.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: incident-commander-to-prometheus
  namespace: {{ .namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- toYaml .podLabels | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: {{ $.Release.Namespace }}}
          podSelector:
            matchLabels:
              {{- include "incident-commander.selector" $ | nindent 14 }}
{{- end }}
{{- end }}
{{- $models := dict "used" $.Values.languageModels.models "ports" .languageModelPorts "to" .languageModelsTo "products" (include "incident-commander.languageModelProducts" $ | fromYaml) }}
{{- $people := dict "used" (or $.Values.notifications.urlSecret.name $.Values.notifications.destinations) "ports" .notificationPorts "to" .notificationsTo "products" $.Values.notifications.destinations }}
{{- $sinks := dict "used" $.Values.audit.sinks "ports" .auditPorts "to" .auditTo "products" $.Values.audit.sinks }}
{{- $memory := dict "used" ($.Values.memory).store "ports" (list 443) "to" .memoryTo "products" (list ($.Values.memory).store) }}
{{- $investigator := ($.Values.investigator).enabled | default false | ternary (merge (dict "component" "investigator") $models) dict }}
{{- range $name, $outside := dict "investigator-models" $investigator "memory" $memory "audit" $sinks "language-models" $models "notifications" $people }}
{{- if $outside.used }}
---
# Coordinator egress to notification destinations, audit sinks, language models and the memory store. The chart cannot read URLs in Secrets.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "incident-commander.selector" $ | nindent 6 }}
      app.kubernetes.io/component: {{ $outside.component | default ($.Values.allInOne.enabled | ternary "all-in-one" "coordinator") }}
  policyTypes: [Egress]
  egress:
    - ports:
        {{- $ports := list }}
        {{- range $outside.ports }}{{ $ports = append $ports (toString .) }}{{ end }}
        {{- range $outside.products }}
        {{- if .url }}
        {{- $ports = append $ports (include "incident-commander.urlPort" (toString .url)) }}
        {{- else if eq (toString .type) "email" }}
        {{- $ports = append $ports (.port | default (get (dict "tls" 465 "none" 25) (toString .encryption)) | default 587 | toString) }}
        {{- end }}
        {{- end }}
        {{- if and (eq $name "notifications") $.Values.notifications.alertmanagerUrl }}
        {{- $ports = append $ports (include "incident-commander.urlPort" $.Values.notifications.alertmanagerUrl) }}
        {{- end }}
        {{- range uniq $ports }}
        - {port: {{ . }}, protocol: TCP}
        {{- end }}
      {{- with $outside.to }}
      to:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- $role := dict }}
    {{- range $outside.products }}
    {{- if and (has .type (list "agentcore-memory" "bedrock-knowledge-base" "s3-vectors" "bedrock" "bedrock-agent" "bedrock-embeddings" "dynamodb" "kinesis" "q-business" "s3" "ses" "sns")) (not .credentialsFile) }}{{ $_ := set $role "needed" true }}{{ end }}
    {{- end }}
    {{- if $role.needed }}
    {{- include "incident-commander.podIdentityEgress" . | nindent 4 }}
    {{- end }}
{{- end }}
{{- end }}
---
# The `helm test` pod checks the readiness of every pod in the release.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: test
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "incident-commander.selector" $ | nindent 6 }}
      app.kubernetes.io/component: test
  policyTypes: [Egress]
  egress:
    - ports: [{port: 8080, protocol: TCP}, {port: 8081, protocol: TCP}]
      to:
        - podSelector:
            matchLabels:
              {{- include "incident-commander.selector" $ | nindent 14 }}
{{- end }}
{{- end }}

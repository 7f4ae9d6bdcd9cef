{{- $settings := .Values.networkPolicies | default dict }}
{{- if $settings.enabled }}
{{- $release := include "incident-commander.selector" . | fromYaml }}
{{- $ownPods := list (dict "podSelector" (dict "matchLabels" $release)) }}
{{- $executor := merge (dict "app.kubernetes.io/component" (ternary "all-in-one" "executor" .Values.allInOne.enabled)) $release }}
{{- $metricsFrom := $settings.metricsFrom | default list }}
{{- /* The gateway serves its metrics on the webhook's port. */}}
{{- $ingress := dict
  "incident-commander" (dict "port" 8081 "from" (and $metricsFrom (concat $metricsFrom $ownPods)))
  "gateway" (dict "port" 8080 "from" (and $settings.alertsFrom (concat ($settings.alertsFrom | default list) $metricsFrom $ownPods)))
  "renderer" (dict "port" 8082 "from" (list (dict "podSelector" (dict "matchLabels" $executor))))
  "mcp" (dict "port" 8443 "from" $settings.mcpFrom)
  "console" (dict "port" 8090 "from" $settings.consoleFrom) }}
{{- $policies := include "incident-commander.egress" . | fromYaml }}
{{- $_ := set $policies "gateway" (dict "only" (list (ternary "all-in-one" "gateway" .Values.allInOne.enabled))) }}
{{- range $name, $policy := $policies }}
{{- $destinations := include "incident-commander.resolveDestinations" (dict "settings" $settings "destinations" $policy.destinations) | fromJsonArray }}
{{- $selector := dict "matchLabels" (deepCopy $release) }}
{{- if eq (len ($policy.only | default list)) 1 }}
{{- $_ := set $selector.matchLabels "app.kubernetes.io/component" (first $policy.only) }}
{{- else if or $policy.only $policy.except }}
{{- $_ := set $selector "matchExpressions" (list (dict "key" "app.kubernetes.io/component" "operator" (empty $policy.only | ternary "NotIn" "In") "values" (or $policy.only $policy.except))) }}
{{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
  annotations:
    incidentcommander.io/egress: {{ toJson $destinations | quote }}
spec:
  podSelector:
    {{- toYaml $selector | nindent 4 }}
  policyTypes: [{{ if not (hasKey $ingress $name) }}Egress{{ else if or $destinations (eq $name "renderer") }}Ingress, Egress{{ else }}Ingress{{ end }}]
  {{- with get $ingress $name }}
  ingress:
    - ports: [{port: {{ .port }}, protocol: TCP}]
      {{- with .from }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
  {{- end }}
  {{- with $destinations }}
  egress:
    {{- range $destination := . }}
    {{- if or .to (not .entity) }}
    - ports:
        {{- range .ports }}
        {{- if $destination.udp }}
        - {port: {{ . }}, protocol: UDP}
        {{- end }}
        - {port: {{ . }}, protocol: TCP}
        {{- end }}
      {{- with .to }}
      to:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
    {{- end }}
    {{- if and (eq $name "incident-commander") $settings.extraEgress }}
    {{- toYaml $settings.extraEgress | nindent 4 }}
    {{- end }}
  {{- end }}
{{- range $destinations }}
{{- if .entity }}
---
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: {{ $name }}-to-{{ .entity }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
spec:
  endpointSelector:
    {{- toYaml $selector | nindent 4 }}
  egress:
    - toEntities: [{{ .entity }}]
      toPorts:
        - ports:
            {{- range .ports }}
            - {port: {{ quote . }}, protocol: TCP}
            {{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- range $server := list "prometheus" "alertmanager" }}
{{- $pods := get $settings (print $server "Ingress") | default dict }}
{{- if $pods.namespace }}
---
# Admit the operator's pods to a server that restricts ingress. NetworkPolicies are additive.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: incident-commander-to-{{ $server }}
  namespace: {{ $pods.namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- $pods.podLabels | default (dict "app.kubernetes.io/name" $server) | toYaml | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: {{ $.Release.Namespace }}}
          podSelector:
            matchLabels:
              {{- toYaml $release | nindent 14 }}
            {{- if eq $server "alertmanager" }}
            matchExpressions:
              - {key: app.kubernetes.io/component, operator: In, values: [all-in-one, coordinator, detector, gateway]}
            {{- end }}
{{- end }}
{{- end }}
{{- end }}

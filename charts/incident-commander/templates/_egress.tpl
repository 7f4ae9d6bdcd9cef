{{/*
Every destination that the pods connect to, by NetworkPolicy. The policies are rendered from this list and carry it as
an annotation, which `doctor` reads.

A policy selects the components in `only`, or all but those in `except`. A destination has:
  urls, products          URLs and integrations whose ports are opened
  portsValue, peersValue  the values below networkPolicies with further ports and with the peers
  ports, to, udp          fixed ports, fixed peers, and whether UDP is needed too
  aws                     whether the client needs the pod's IAM role
  entity                  the Cilium entity, for a peer that no ipBlock matches there
*/}}
{{- define "incident-commander.egress" -}}
{{- $values := .Values }}
{{- $one := ternary "all-in-one" "" $values.allInOne.enabled }}
{{- $sigv4 := not (empty ($values.prometheus.sigv4).region) }}
{{- $release := include "incident-commander.selector" . | fromYaml }}
{{- $ownPods := list (dict "podSelector" (dict "matchLabels" $release)) | toJson }}
{{- $silences := dict "urls" (list $values.notifications.alertmanagerUrl) "portsValue" "alertmanagerPorts" "peersValue" (empty $values.networkPolicies.alertmanagerTo | ternary "notificationsTo" "alertmanagerTo") "aws" $sigv4 }}
{{- $dns := dict "ports" (empty (include "incident-commander.openshift" .) | ternary (list 53) (list 53 5353)) "udp" true "peersValue" "dnsTo" }}
{{- $proxies := list }}
{{- range $name, $url := $values.extraEnv }}
{{- if and $url (has (upper $name) (list "HTTP_PROXY" "HTTPS_PROXY")) }}
{{- $proxies = append $proxies (dict "urls" (list (toString $url)) "portsValue" "proxyPorts" "peersValue" "proxyTo") }}
{{- end }}
{{- end }}
incident-commander:
  {{- if ($values.gitOps).repositories }}
  except: [renderer]
  {{- end }}
  destinations:
    - {{ toJson $dns }}
    - {portsValue: apiServerPorts, peersValue: apiServerTo, entity: kube-apiserver}
    {{- range $proxies }}
    - {{ toJson . }}
    {{- end }}
test:
  only: [test]
  destinations: [{ports: [8080, 8081], to: {{ $ownPods }}}]
prometheus:
  except: {{ include "incident-commander.withoutPrometheus" . }}
  destinations:
    - {urls: [{{ quote $values.prometheus.url }}], portsValue: prometheusPorts, peersValue: prometheusTo, aws: {{ $sigv4 }}}
{{- with ($values.alertPolling).url }}
alert-polling:
  only: [{{ $one | default "gateway" }}]
  destinations:
    - {urls: {{ nospace . | splitList "," | toJson }}, portsValue: alertmanagerPorts, peersValue: alertmanagerTo, aws: {{ $sigv4 }}}
{{- end }}
{{- if $values.prometheus.url }}
scanner:
  only: [scanner]
  destinations: [{ports: [8080], to: {{ $ownPods }}}]
{{- end }}
detector:
  only: [detector]
  destinations:
    - {ports: [8080], to: {{ $ownPods }}}
    {{- if $values.notifications.alertmanagerUrl }}
    - {{ toJson $silences }}
    {{- else if ($values.alertPolling).url }}
    - {urls: [{{ include "incident-commander.detectorSilences" . | quote }}], portsValue: alertmanagerPorts, peersValue: alertmanagerTo, aws: {{ $sigv4 }}}
    {{- end }}
{{- if ($values.console).enabled }}
console:
  only: [console]
  {{- with $values.console.oidc.issuer }}
  destinations: [{urls: [{{ quote . }}], portsValue: oidcPorts, peersValue: oidcTo}]
  {{- end }}
{{- end }}
{{- if ($values.mcp).enabled }}
mcp:
  only: [mcp]
  {{- if ($values.mcp.oidc).users }}
  destinations: [{urls: [{{ quote $values.console.oidc.issuer }}], portsValue: oidcPorts, peersValue: oidcTo}]
  {{- end }}
{{- end }}
{{- with ($values.gitOps).repositories }}
forges:
  only: [{{ $one | default "executor" }}]
  destinations:
    - {urls: [{{ range . }}{{ .apiUrl | default .url | quote }}, {{ end }}], portsValue: forgePorts, peersValue: forgesTo}
renderer-clients:
  only: [{{ $one | default "executor" }}]
  destinations:
    - ports: [8082]
      to: [{podSelector: {matchLabels: {{ merge (dict "app.kubernetes.io/component" "renderer") $release | toJson }}}}]
renderer:
  only: [renderer]
  {{- with ($values.gitOps.renderer).sources }}
  destinations:
    - {{ toJson $dns }}
    - {urls: {{ toJson . }}, portsValue: renderSourcePorts, peersValue: renderSourcesTo}
    {{- range $proxies }}
    - {{ toJson . }}
    {{- end }}
  {{- end }}
{{- end }}
{{- with or ($values.traceStore).jaegerUrl ($values.traceStore).tempoUrl }}
trace-store:
  only: [agent-diagnosis, all-in-one, investigator, mcp]
  destinations: [{urls: [{{ quote . }}], portsValue: traceStorePorts, peersValue: traceStoreTo}]
{{- end }}
{{- with $values.logStore }}
log-store:
  only: {{ include "incident-commander.logStoreReaders" . | splitList " " | toJson }}
  destinations: [{urls: [{{ quote .url }}], portsValue: logStorePorts, peersValue: logStoreTo}]
{{- end }}
{{- with ($values.tracing).endpoint }}
tracing:
  except: [console, detector, investigator, mcp, renderer, scanner, setup, test]
  destinations: [{urls: [{{ quote . }}], portsValue: tracingPorts, peersValue: tracingTo}]
{{- end }}
{{- if $values.notifications.destinations }}
notifications:
  only: [{{ $one | default "coordinator" }}]
  destinations:
    - {products: {{ toJson $values.notifications.destinations }}, portsValue: notificationPorts, peersValue: notificationsTo}
    {{- if $values.notifications.alertmanagerUrl }}
    - {{ toJson $silences }}
    {{- end }}
{{- end }}
{{- with $values.audit.sinks }}
audit:
  only: [{{ $one | default "coordinator" }}]
  destinations: [{products: {{ toJson . }}, portsValue: auditPorts, peersValue: auditTo}]
{{- end }}
{{- with ($values.memory).store }}
memory:
  only: [{{ $one | default "coordinator" }}]
  destinations: [{products: [{{ toJson . }}], ports: [443], portsValue: memoryPorts, peersValue: memoryTo}]
{{- end }}
{{- if $values.languageModels.models }}
{{- $models := dict "products" (include "incident-commander.languageModelProducts" . | fromYaml) "portsValue" "languageModelPorts" "peersValue" "languageModelsTo" }}
language-models:
  only: [{{ $one | default "coordinator" }}]
  destinations: [{{ toJson $models }}]
{{- if ($values.investigator).enabled }}
investigator-models:
  only: [investigator]
  destinations: [{{ toJson $models }}]
investigator:
  only: [all-in-one, console, coordinator]
  destinations:
    - ports: [8081]
      to: [{podSelector: {matchLabels: {{ merge (dict "app.kubernetes.io/component" "investigator") $release | toJson }}}}]
{{- end }}
{{- end }}
{{- end }}

{{/* Destinations with their final ports, peers and endpoints, followed by those for AWS credentials. Arguments: {settings, destinations}. */}}
{{- define "incident-commander.resolveDestinations" -}}
{{- $resolved := list }}
{{- $aws := false }}
{{- range .destinations }}
{{- $urls := .urls | default list }}
{{- $ports := concat (.ports | default list) (get $.settings (.portsValue | default "") | default list) }}
{{- $aws = or $aws .aws }}
{{- range .products }}
{{- if .url }}
{{- $urls = append $urls (toString .url) }}
{{- else if eq .type "email" }}
{{- $urls = append $urls (printf "%v:%v" .host (.port | default (get (dict "tls" 465 "none" 25) (toString .encryption)) | default 587)) }}
{{- else if not (or .urlFile (has .type (list "file" "postgresql"))) }}
{{- /* The vendor's default endpoint. */}}
{{- $ports = append $ports 443 }}
{{- end }}
{{- if and (has .type (list "agentcore-memory" "bedrock-knowledge-base" "s3-vectors" "bedrock" "bedrock-agent" "bedrock-embeddings" "dynamodb" "kinesis" "q-business" "s3" "ses" "sns")) (not .credentialsFile) }}
{{- $aws = true }}
{{- end }}
{{- end }}
{{- $endpoints := list }}
{{- range compact $urls }}
{{- $authority := regexReplaceAll "^[A-Za-z0-9]+://" . "" | regexFind "^[^/?#]*" | regexFind "[^@]*$" }}
{{- $default := get (dict "https://" 443 "oci://" 443 "postgres://" 5432 "postgresql://" 5432) (regexFind "^[a-z]+://" (lower .)) | default 80 }}
{{- $port := regexFind ":[0-9]+$" $authority | trimPrefix ":" | default $default | int }}
{{- $ports = append $ports $port }}
{{- $endpoints = append $endpoints (dict "host" (regexReplaceAll ":[^\\]]*$" $authority "") "port" $port) }}
{{- end }}
{{- $numbers := list }}
{{- range $ports }}{{ $numbers = append $numbers (int .) }}{{ end }}
{{- $peers := .to | default (get $.settings (.peersValue | default "")) | default list }}
{{- /* A rule without ports would open all of them. */}}
{{- if $numbers }}
{{- $resolved = append $resolved (merge (dict "ports" (uniq $numbers) "to" $peers "endpoints" (uniq $endpoints)) (pick . "portsValue" "peersValue" "udp" "entity")) }}
{{- end }}
{{- end }}
{{- if $aws }}
{{- $podIdentityAgent := list (dict "ipBlock" (dict "cidr" "169.254.170.23/32")) (dict "ipBlock" (dict "cidr" "fd00:ec2::23/128")) }}
{{- $resolved = append $resolved (dict "ports" (list 80) "to" $podIdentityAgent "entity" "host") }}
{{- with .settings.stsTo }}
{{- $resolved = append $resolved (dict "ports" (list 443) "to" .) }}
{{- end }}
{{- end }}
{{- range $resolved }}{{ if not $.settings.cilium }}{{ $_ := unset . "entity" }}{{ end }}{{ end }}
{{- toJson $resolved }}
{{- end }}

{{- /*
Rejects removed values, and invalid combinations of values that values.schema.json accepts individually. Renders nothing.
*/ -}}
{{- $steps := list -}}
{{- range $path, $step := .Files.Get "files/removed-values.yaml" | fromYaml -}}
{{- $parts := splitList "." $path -}}
{{- if not (index (get $.Values (first $parts) | default dict) (last $parts) | kindIs "invalid") -}}
{{- $steps = append $steps (printf "  %s: %s" $path $step) -}}
{{- end -}}
{{- end -}}
{{- with $steps -}}
{{- fail (printf "these values no longer exist. Take each step, and delete the value:\n%s\nSave your values with `helm get values %s -n %s -o yaml`, edit them, and upgrade with -f instead of --reuse-values." (join "\n" .) $.Release.Name $.Release.Namespace) -}}
{{- end -}}
{{- $_ := required "preset is not set; set it to observe, approve or auto" .Values.preset -}}
{{- if and (include "incident-commander.canWrite" .) (.Values.actions).PatchObject (not .Values.actions.RevertChange) -}}
{{- fail "proposed patches need the access to ConfigMaps that comes with actions.RevertChange: set actions.RevertChange=true as well, or actions.PatchObject=false" -}}
{{- end -}}
{{- if and (.Values.actions).DrainNode (not (and .Values.actions.CordonNode .Values.actions.UncordonNode)) -}}
{{- fail "actions.DrainNode cordons the node, and is undone by uncordoning it: set actions.CordonNode=true and actions.UncordonNode=true as well, or actions.DrainNode=false" -}}
{{- end -}}
{{- $set := dict
  "INCIDENT_COMMANDER_AUDIT_SINKS_FILE" "audit.sinks"
  "INCIDENT_COMMANDER_CHANGES_RESOURCES" "changes.resources"
  "INCIDENT_COMMANDER_CHANGES_STORE_EMAILS" "changes.storeEmails"
  "INCIDENT_COMMANDER_CLUSTER_LABELS" "clusterLabels"
  "INCIDENT_COMMANDER_CUSTOM_RESOURCE_FIELDS" "customResourceFields"
  "INCIDENT_COMMANDER_DISABLED_ACTIONS" "actions"
  "INCIDENT_COMMANDER_REVERT_OBJECTS" "executor.revertObjects"
  "INCIDENT_COMMANDER_GATEWAY_BIND" "gateway.service.port"
  "INCIDENT_COMMANDER_GATEWAY_TLS_CERT_FILE" "gateway.tls"
  "INCIDENT_COMMANDER_GATEWAY_TLS_KEY_FILE" "gateway.tls"
  "INCIDENT_COMMANDER_GITOPS_ARGO_NAMESPACE" "gitOps.argoNamespace"
  "INCIDENT_COMMANDER_GITOPS_MAX_PAUSE_SECONDS" "gitOps.maxPauseSeconds"
  "INCIDENT_COMMANDER_HELM_TIMEOUT_SECONDS" "coordinator.helmTimeoutSeconds"
  "INCIDENT_COMMANDER_KEEP_COUNT" "incidents.keep.count"
  "INCIDENT_COMMANDER_KEEP_DAYS" "incidents.keep.days"
  "INCIDENT_COMMANDER_KEYS_DIR" "allInOne.enabled"
  "INCIDENT_COMMANDER_KEY_FILE" "the Secret agent-ROLE-key"
  "INCIDENT_COMMANDER_LANGUAGE_MODELS_FILE" "languageModels.models"
  "INCIDENT_COMMANDER_MEMORY_STORE" "memory.store"
  "INCIDENT_COMMANDER_LOG_LEVEL" "logLevel"
  "INCIDENT_COMMANDER_NAMESPACE" "helm's --namespace"
  "INCIDENT_COMMANDER_NOTIFY_DESTINATIONS_FILE" "notifications.destinations"
  "INCIDENT_COMMANDER_NOTIFY_PEOPLE_FILE" "notifications.people"
  "INCIDENT_COMMANDER_NOTIFY_LINKS" "notifications.links"
  "INCIDENT_COMMANDER_PRESET" "preset"
  "INCIDENT_COMMANDER_PROMETHEUS_CA_FILE" "prometheus.caSecret"
  "INCIDENT_COMMANDER_PROMETHEUS_HEADERS" "prometheus.headers"
  "INCIDENT_COMMANDER_PROMETHEUS_HEADERS_FILE" "prometheus.headersSecret"
  "INCIDENT_COMMANDER_PROMETHEUS_SHARED" "prometheus.shared"
  "INCIDENT_COMMANDER_PROMETHEUS_SIGV4_REGION" "prometheus.sigv4.region"
  "INCIDENT_COMMANDER_PROMETHEUS_TOKEN_FILE" "prometheus.tokenSecret"
  "INCIDENT_COMMANDER_PROMETHEUS_URL" "prometheus.url"
  "INCIDENT_COMMANDER_SCANNER_CA_FILE" "gateway.tls"
  "INCIDENT_COMMANDER_SCANNER_FILE" "scanner"
  "INCIDENT_COMMANDER_SCANNER_GATEWAY_URL" "gateway.service.port"
  "INCIDENT_COMMANDER_SCANNER_TOKEN_FILE" "the ServiceAccount's own token"
-}}
{{- if (.Values.tracing).endpoint -}}
{{- if hasSuffix "/v1/traces" (trimSuffix "/" .Values.tracing.endpoint) -}}
{{- fail "tracing.endpoint is a base URL; remove /v1/traces, which the exporter appends" -}}
{{- end -}}
{{- $set = merge $set (dict
  "OTEL_EXPORTER_OTLP_CERTIFICATE" "tracing.caSecret"
  "OTEL_EXPORTER_OTLP_ENDPOINT" "tracing.endpoint"
  "OTEL_EXPORTER_OTLP_HEADERS" "tracing.headersSecret"
  "OTEL_TRACES_SAMPLER" "tracing.sampleRatio"
  "OTEL_TRACES_SAMPLER_ARG" "tracing.sampleRatio"
) -}}
{{- end -}}
{{- range $name, $_ := .Values.extraEnv -}}
{{- if and ($.Values.console).enabled (regexMatch "^INCIDENT_COMMANDER_CONSOLE_(AUTH|URL|SESSION_|OIDC_|IMPERSONATE_)" $name) -}}
{{- fail (printf "extraEnv.%s: the chart sets this variable itself; use the console values" $name) -}}
{{- end -}}
{{- with get $set $name -}}
{{- fail (printf "extraEnv.%s: the chart sets this variable itself; use %s" $name .) -}}
{{- end -}}
{{- end -}}
{{- $own := merge (dict "app.kubernetes.io/component" "" "incidentcommander.io/voter" "") (include "incident-commander.labels" . | fromYaml) -}}
{{- range $name, $_ := .Values.podLabels -}}
{{- if hasKey $own $name -}}
{{- fail (printf "podLabels: %s is reserved for the chart's pod selectors; choose another name" $name) -}}
{{- end -}}
{{- end -}}
{{- with .Values.prometheus -}}
{{- if and (.sigv4).region (or .tokenSecret.name (not (hasPrefix "https://" .url))) -}}
{{- fail "prometheus.sigv4.region is set; set prometheus.url to the workspace's https:// URL and leave prometheus.tokenSecret empty" -}}
{{- end -}}
{{- range $value, $name := dict "tokenSecret" .tokenSecret.name "caSecret" .caSecret.name "headersSecret" .headersSecret.name -}}
{{- if and $name (not $.Values.prometheus.url) -}}
{{- fail (printf "prometheus.%s.name is set and prometheus.url is not; set the URL" $value) -}}
{{- else if and $name (hasPrefix "http://" (lower $.Values.prometheus.url)) -}}
{{- fail (printf "prometheus.%s.name is set and prometheus.url is %s: without TLS, tokens are sent in plain text and the CA is unused; use https:// or unset the Secret" $value $.Values.prometheus.url) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $name, $sink := .Values.audit.sinks -}}
{{- if and (eq $sink.type "file") (not $.Values.audit.volumeClaim) -}}
{{- fail (printf "audit.sinks.%s has type file, so its events would be lost with the pod; set audit.volumeClaim" $name) -}}
{{- end -}}
{{- end -}}
{{- range $index, $repository := (.Values.gitOps).repositories -}}
{{- with regexFind `\.\.|/[/.]|\.lock/|^refs/` ($repository.branchPrefix | default "") -}}
{{- fail (printf "gitOps.repositories[%d].branchPrefix has %q; use the start of a git branch name, such as hotfix/" $index .) -}}
{{- end -}}
{{- with without (regexFindAll `\{\w*\}` ($repository.commitMessage | default "") -1) "{title}" "{incident}" -}}
{{- fail (printf "gitOps.repositories[%d].commitMessage has %s; the only placeholders are {title} and {incident}" $index (first .)) -}}
{{- end -}}
{{- end -}}
{{- if not (include "incident-commander.canWrite" .) -}}
{{- range $name, $value := dict "customResourceFields" .Values.customResourceFields "gitOps.repositories" (.Values.gitOps).repositories -}}
{{- if $value -}}
{{- fail (printf "%s grants write permissions, which the preset observe forbids; unset it, or set preset=approve" $name) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if and (.Values.memory).store (.Values.memory).volumeClaim -}}
{{- fail "memory.store and memory.volumeClaim are both set; choose one" -}}
{{- end -}}
{{- range $task, $names := .Values.languageModels.tasks -}}
{{- range $name := $names -}}
{{- $models := $.Values.languageModels.models -}}
{{- if not (or (hasKey $models $name) (hasKey $models (regexReplaceAll "-(micro|lite|pro|claude)$" $name ""))) -}}
{{- fail (printf "languageModels.tasks.%s names %s, which is not in languageModels.models; available models: %s" $task $name (keys $models | sortAlpha | join ", ")) -}}
{{- end -}}
{{- $embeds := hasSuffix "-embeddings" (dig $name "type" "" $models) -}}
{{- if ne $embeds (eq $task "compare") -}}
{{- fail (printf "languageModels.tasks.%s names %s, which %s" $task $name (ternary "is an embedding model and cannot generate text" "is not an embedding model; use a model whose type ends in -embeddings" $embeds)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- with .Values.console -}}
{{- if .enabled -}}
{{- $impersonates := eq .auth "impersonation" -}}
{{- if and (not .url) (or .ingress.enabled .httpRoute.enabled .oidc.issuer) -}}
{{- fail "console.url is required for an Ingress, an HTTPRoute or OIDC; set it to the address that users open, such as https://incidents.example.com" -}}
{{- end -}}
{{- if and .httpRoute.enabled (not .httpRoute.parentRefs) -}}
{{- fail "console.httpRoute.parentRefs is empty; name the Gateway, for example [{name: public, namespace: gateways}]" -}}
{{- end -}}
{{- if and (or (gt (int .replicas) 1) .autoscaling.enabled) (not .session.keySecret.name) -}}
{{- fail "console.session.keySecret.name is required for several replicas, or each rejects the others' sessions; see docs/reference/console-login.md" -}}
{{- end -}}
{{- if ne (empty .oidc.issuer) (empty .oidc.clientId) -}}
{{- fail "console.oidc needs both issuer and clientId; set the missing one" -}}
{{- end -}}
{{- if and $impersonates (not (and .oidc.issuer .impersonation.users)) -}}
{{- fail "console.auth is impersonation; set console.oidc.issuer and list console.impersonation.users" -}}
{{- end -}}
{{- if and (not $impersonates) (or .impersonation.users .impersonation.groups) -}}
{{- fail "console.impersonation lists users or groups, which has no effect and does not restrict logins; set console.auth=impersonation or remove them" -}}
{{- end -}}
{{- if and (or (has "*" .impersonation.users) (contains "*@" (join "," .impersonation.users))) (not .impersonation.constrained) -}}
{{- fail "console.impersonation.users has *, which would make the console a cluster administrator; list the users or set console.impersonation.constrained" -}}
{{- end -}}
{{- if and $impersonates .impersonation.constrained (semverCompare "<1.35.0-0" $.Capabilities.KubeVersion.Version) -}}
{{- fail "console.impersonation.constrained needs Kubernetes 1.35 or later; set it to false, or use console.auth=token" -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $resource, $lists := .Values.customResourceFields }}
{{- $at := printf "customResourceFields: %s" $resource }}
{{- $reserved := `\.(k8s\.io|kubernetes\.io|incidentcommander\.io|toolkit\.fluxcd\.io|authorization\.openshift\.io)$|^(applications|applicationsets|appprojects|rollouts)\.argoproj\.io$` }}
{{- if or (not (regexMatch `^[a-z0-9]+(\.[a-z0-9-]+){2,}$` $resource)) (regexMatch $reserved $resource) }}
{{- fail (printf "%s cannot be listed; name a third-party custom resource as plural.group, such as clusters.postgresql.cnpg.io. Kubernetes APIs, RBAC, Argo CD, Argo Rollouts, Flux and Incident Commander's resources are excluded" $at) }}
{{- end }}
{{- if not (or $lists.fields $lists.annotations $lists.triggers) }}
{{- fail (printf "%s lists nothing; add fields, annotations or triggers, or remove it" $at) }}
{{- end }}
{{- range $lists.fields }}
{{- if not (regexMatch `^/spec(/[A-Za-z_][A-Za-z0-9_.-]*){1,8}$` .) }}
{{- fail (printf "%s: field %q must be a JSON Pointer below /spec without list indexes, such as /spec/instances" $at .) }}
{{- end }}
{{- end }}
{{- $annotations := concat ($lists.annotations | default list) ($lists.triggers | default list) }}
{{- range $annotations }}
{{- if or (hasPrefix "incidentcommander.io/" .) (not (regexMatch `^([a-z0-9][a-z0-9.-]*/)?[A-Za-z0-9][A-Za-z0-9_.-]*$` .)) }}
{{- fail (printf "%s: %q must be the name of an annotation outside incidentcommander.io/" $at .) }}
{{- end }}
{{- end }}
{{- if ne (len $annotations) (len (uniq $annotations)) }}
{{- fail (printf "%s has the same name under annotations and triggers; keep one" $at) }}
{{- end }}
{{- end }}
{{- if and .Values.customResourceFields (not (.Values.actions).SetField) -}}
{{- fail "customResourceFields lists what the action SetField may write, which is disabled; set actions.SetField=true, or remove customResourceFields" -}}
{{- end -}}

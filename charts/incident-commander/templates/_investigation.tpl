{{/* The components that query the log store. */}}
{{- define "incident-commander.logStoreReaders" -}}
agent-diagnosis all-in-one investigator mcp
{{- end }}

{{/* Map of env, volumes, mounts and annotations for the log store, the investigator and its callers. Arguments: {root, component}. */}}
{{- define "incident-commander.investigationParts" -}}
{{- $values := .root.Values -}}
{{- $folder := "/var/run/incident-commander" -}}
{{- $env := dict -}}
{{- $volumes := dict -}}
{{- $annotations := dict -}}
{{- if and $values.logStore (has .component (include "incident-commander.logStoreReaders" . | splitList " ")) -}}
{{- $_ := set $env "LOG_STORE_FILE" (printf "%s/log-store/store.yaml" $folder) -}}
{{- $_ := set $volumes "log-store" (include "incident-commander.productSources" (dict "configMap" "log-store" "products" (dict "store" $values.logStore)) | fromYaml).sources -}}
{{- $_ := set $annotations "incidentcommander.io/log-store" (toJson $values.logStore | sha256sum) -}}
{{- end -}}
{{- if ($values.investigator).enabled -}}
{{- if has .component (list "all-in-one" "console" "coordinator" "investigator") -}}
{{- $_ := set $env "INVESTIGATOR_PROPOSES" (dig "proposeFixes" false $values.investigator) -}}
{{- $_ := set $env "INVESTIGATION_SECONDS" (dig "timeoutSeconds" 210 $values.investigator | int) -}}
{{- end -}}
{{- if has .component (list "all-in-one" "console" "coordinator") -}}
{{- $_ := set $env "INVESTIGATOR_URL" (printf "http://investigator.%s:8081" .root.Release.Namespace) -}}
{{- $_ := set $env "INVESTIGATOR_TOKEN_FILE" (printf "%s/investigator/token" $folder) -}}
{{- $_ := set $env "INVESTIGATE_AUTOMATICALLY" (dig "automatic" true $values.investigator) -}}
{{- $_ := set $env "INVESTIGATOR_SECOND_OPINION" (dig "secondOpinion" false $values.investigator) -}}
{{- $_ := set $volumes "investigator" (list (dict "serviceAccountToken" (dict "audience" "incident-commander-investigator" "path" "token"))) -}}
{{- end -}}
{{- if eq .component "investigator" -}}
{{- $_ := set $env "INVESTIGATOR_READS_SHARED" (dig "readSharedObjects" false $values.investigator) -}}
{{- end -}}
{{- if has .component (list "console" "investigator") -}}
{{- /* The console reads only the limits, so it gets no API keys. */ -}}
{{- $products := eq .component "console" | ternary dict (include "incident-commander.languageModelProducts" .root | fromYaml) -}}
{{- $_ := set $env "LANGUAGE_MODELS_FILE" (printf "%s/language-models/language-models.yaml" $folder) -}}
{{- $_ := set $volumes "language-models" (include "incident-commander.productSources" (dict "configMap" "language-models" "products" $products) | fromYaml).sources -}}
{{- $_ := set $annotations "incidentcommander.io/language-models" (include "incident-commander.languageModels" .root | sha256sum) -}}
{{- end -}}
{{- end -}}
annotations: {{ toJson $annotations }}
env:
  {{- range $name, $value := $env }}
  - {name: INCIDENT_COMMANDER_{{ $name }}, value: {{ quote $value }}}
  {{- end }}
volumes:
  {{- range $name, $sources := $volumes }}
  - {name: {{ $name }}, projected: {defaultMode: 0440, sources: {{ toJson $sources }}}}
  {{- end }}
mounts:
  {{- range $name, $_ := $volumes }}
  - {name: {{ $name }}, mountPath: {{ $folder }}/{{ $name }}, readOnly: true}
  {{- end }}
{{- end }}

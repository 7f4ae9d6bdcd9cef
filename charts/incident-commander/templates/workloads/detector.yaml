{{- $url := printf "%s://gateway.%s:%v" (include "incident-commander.gatewayScheme" . | lower) .Release.Namespace .Values.gateway.service.port }}
{{- $env := list
  (dict "name" "INCIDENT_COMMANDER_SCANNER_GATEWAY_URL" "value" $url)
  (dict "name" "INCIDENT_COMMANDER_SCANNER_TOKEN_FILE" "value" "/var/run/secrets/kubernetes.io/serviceaccount/token") }}
{{- with include "incident-commander.detectorSilences" . }}
{{- $env = append $env (dict "name" "INCIDENT_COMMANDER_ALERTMANAGER_URL" "value" .) }}
{{- end }}
{{- $volumes := list }}
{{- $mounts := list }}
{{- with include "incident-commander.gatewayTls" . }}
{{- $folder := "/var/run/incident-commander/detector" }}
{{- $volumes = list (dict "name" "detector" "secret" (dict "secretName" . "defaultMode" 0440 "items" (list (dict "key" "tls.crt" "path" "gateway.crt")))) }}
{{- $mounts = list (dict "name" "detector" "mountPath" $folder "readOnly" true) }}
{{- $env = append $env (dict "name" "INCIDENT_COMMANDER_SCANNER_CA_FILE" "value" (printf "%s/gateway.crt" $folder)) }}
{{- end }}
{{ include "incident-commander.deployment" (dict
  "root" . "component" "detector" "settings" .Values.detector "args" (list "detector")
  "ports" (dict "metrics" 8081) "port" 8081 "scheme" "HTTP" "env" $env "volumes" $volumes "mounts" $mounts
) }}

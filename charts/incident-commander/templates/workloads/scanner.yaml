{{- if .Values.prometheus.url }}
{{- $config := pick .Values.scanner "namespaces" "exclude" "series" "horizonSeconds" "queriesPerMinute" | toJson }}
{{- $folder := "/var/run/incident-commander/scanner" }}
{{- $url := printf "%s://gateway.%s:%v" (include "incident-commander.gatewayScheme" . | lower) .Release.Namespace .Values.gateway.service.port }}
{{- $sources := list (dict "configMap" (dict "name" "scanner")) }}
{{- $env := list
  (dict "name" "INCIDENT_COMMANDER_SCANNER_FILE" "value" (printf "%s/scanner.yaml" $folder))
  (dict "name" "INCIDENT_COMMANDER_SCANNER_GATEWAY_URL" "value" $url)
  (dict "name" "INCIDENT_COMMANDER_SCANNER_TOKEN_FILE" "value" "/var/run/secrets/kubernetes.io/serviceaccount/token") }}
{{- with include "incident-commander.gatewayTls" . }}
{{- $sources = append $sources (dict "secret" (dict "name" . "items" (list (dict "key" "tls.crt" "path" "gateway.crt")))) }}
{{- $env = append $env (dict "name" "INCIDENT_COMMANDER_SCANNER_CA_FILE" "value" (printf "%s/gateway.crt" $folder)) }}
{{- end }}
# The scanner has no RBAC permissions. The gateway accepts predictions from this ServiceAccount only.
{{ include "incident-commander.serviceAccount" (dict "root" . "component" "scanner") }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: scanner
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
data:
  scanner.yaml: {{ quote $config }}
---
{{ include "incident-commander.deployment" (dict
  "root" . "component" "scanner" "settings" .Values.scanner "args" (list "scanner")
  "ports" (dict "metrics" 8081) "port" 8081 "scheme" "HTTP" "env" $env
  "volumes" (list (dict "name" "scanner" "projected" (dict "defaultMode" 0440 "sources" $sources)))
  "mounts" (list (dict "name" "scanner" "mountPath" $folder "readOnly" true))
  "annotations" (dict "incidentcommander.io/scanner" (sha256sum $config))
) }}
{{- end }}

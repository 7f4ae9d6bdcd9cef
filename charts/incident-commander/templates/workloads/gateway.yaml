{{- if not .Values.allInOne.enabled }}
{{- $parts := include "incident-commander.gatewayParts" . | fromYaml }}
# The gateway stops accepting connections on SIGTERM. The preStop sleep gives the Service time to stop routing to it.
{{ include "incident-commander.deployment" (dict
  "root" . "component" "gateway" "settings" .Values.gateway "args" (list "gateway")
  "ports" (dict "http" 8080) "port" 8080 "scheme" (include "incident-commander.gatewayScheme" .)
  "env" $parts.env "volumes" $parts.volumes "mounts" $parts.mounts
  "lifecycle" (dict "preStop" (dict "sleep" (dict "seconds" 5)))
) }}
{{- end }}

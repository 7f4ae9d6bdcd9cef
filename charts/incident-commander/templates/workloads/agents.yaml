{{- if not .Values.allInOne.enabled }}
{{- range $role := splitList " " (include "incident-commander.roles" .) }}
{{- $own := index $.Values.agents $role }}
{{- $settings := dict "replicas" $.Values.agents.replicas "resources" ($own.resources | default $.Values.agents.resources) }}
---
# Each agent mounts only its own key. The setup hook creates the Secret first.
{{ include "incident-commander.deployment" (dict
  "root" $ "component" (printf "agent-%s" $role) "settings" $settings "args" (list "agent" $role)
  "ports" (dict "metrics" 8081) "port" 8081 "scheme" "HTTP"
  "env" (list (dict "name" "INCIDENT_COMMANDER_KEY_FILE" "value" (printf "/var/run/incident-commander/key/%s.pem" $role)))
  "volumes" (list (dict "name" "key" "secret" (dict "secretName" (printf "agent-%s-key" $role) "defaultMode" 0440)))
  "mounts" (list (dict "name" "key" "mountPath" "/var/run/incident-commander/key" "readOnly" true))
) }}
{{- end }}
{{- end }}

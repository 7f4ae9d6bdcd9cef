{{- if not .Values.allInOne.enabled }}
{{- $parts := include "incident-commander.notificationParts" . | fromYaml }}
{{ include "incident-commander.deployment" (dict
  "root" . "component" "coordinator" "settings" .Values.coordinator "args" (list "coordinator")
  "ports" (dict "metrics" 8081) "port" 8081 "scheme" "HTTP"
  "env" (concat $parts.env (list
    (dict "name" "INCIDENT_COMMANDER_HELM_TIMEOUT_SECONDS" "value" (.Values.coordinator.helmTimeoutSeconds | int | toString))
    (dict "name" "INCIDENT_COMMANDER_KEEP_DAYS" "value" (toString .Values.incidents.keep.days))
    (dict "name" "INCIDENT_COMMANDER_KEEP_COUNT" "value" (toString .Values.incidents.keep.count)))) "volumes" $parts.volumes "mounts" $parts.mounts "annotations" $parts.annotations
) }}
{{- end }}

{{- if include "incident-commander.hasHelmRunner" . }}
{{ include "incident-commander.deployment" (dict
  "root" . "component" "helm-runner" "settings" .Values.helmRunner "args" (list "helm-runner")
  "ports" (dict "metrics" 8081) "port" 8081 "scheme" "HTTP" "env" (list (dict "name" "KUBECACHEDIR" "value" "/tmp/cache"))
) }}
{{- end }}

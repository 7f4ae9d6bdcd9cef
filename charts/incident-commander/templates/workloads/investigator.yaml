{{- if and (.Values.investigator).proposeFixes (not (and .Values.investigator.enabled (dig "automatic" true .Values.investigator) (include "incident-commander.canWrite" $))) }}
{{- fail "investigator.proposeFixes requires investigator.enabled, investigator.automatic and the preset approve or auto" }}
{{- end }}
{{- if and (.Values.investigator).secondOpinion (not (and .Values.investigator.enabled (dig "automatic" true .Values.investigator))) }}
{{- fail "investigator.secondOpinion requires investigator.enabled and investigator.automatic" }}
{{- end }}
{{- if and (.Values.investigator).readSharedObjects (not .Values.investigator.enabled) }}
{{- fail "investigator.readSharedObjects requires investigator.enabled" }}
{{- end }}
{{- if (.Values.investigator).enabled }}
{{- if not .Values.languageModels.models }}{{ fail "investigator.enabled requires languageModels.models" }}{{ end }}
# The investigator has its own pod even in all-in-one mode, so that it is never near a signing key.
{{ include "incident-commander.deployment" (dict
  "root" . "component" "investigator" "settings" .Values.investigator "args" (list "investigator")
  "ports" (dict "metrics" 8081) "port" 8081 "scheme" "HTTP"
) }}
---
apiVersion: v1
kind: Service
metadata:
  name: investigator
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
spec:
  selector:
    {{- include "incident-commander.selector" . | nindent 4 }}
    app.kubernetes.io/component: investigator
  ports:
    - {name: ask, port: 8081, targetPort: metrics}
{{- end }}

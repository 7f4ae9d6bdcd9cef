{{- if (.Values.mcp).enabled }}
{{- $mcp := .Values.mcp }}
{{- $host := printf "mcp.%s.svc" .Release.Namespace }}
{{- $url := $mcp.url | default (printf "https://%s/mcp" $host) }}
{{- if not (or ($mcp.tls).secretName (($mcp.tls).certManager).enabled) }}
{{- fail "mcp.enabled requires TLS, because callers send tokens: set mcp.tls.secretName or mcp.tls.certManager.enabled" }}
{{- end }}
{{- $folder := "/var/run/incident-commander" }}
{{- $args := list "mcp-server" "--host=0.0.0.0" "--port=8443" (printf "--url=%s" $url | quote) }}
{{- $args = concat $args (list (printf "--tls-cert-file=%s/tls/tls.crt" $folder) (printf "--tls-key-file=%s/tls/tls.key" $folder)) }}
{{- if include "incident-commander.canWrite" $ }}{{ $args = append $args "--propose-fixes" }}{{ end }}
{{- if $mcp.coreTools }}{{ $args = append $args "--core-tools" }}{{ end }}
{{- $volumes := list (dict "name" "tls" "secret" (dict "secretName" ($mcp.tls.secretName | default "mcp-tls") "defaultMode" 0440)) }}
{{- $mounts := list (dict "name" "tls" "mountPath" (printf "%s/tls" $folder) "readOnly" true) }}
{{- $settings := dict "URL" (and (.Values.console).enabled .Values.console.url) }}
{{- if ($mcp.oidc).users }}
{{- with .Values.console }}
{{- if not (and .oidc.issuer .oidc.clientId) }}{{ fail "mcp.oidc.users requires console.oidc.issuer and console.oidc.clientId" }}{{ end }}
{{- $settings = merge $settings (dict
  "OIDC_ISSUER" .oidc.issuer "OIDC_CLIENT_ID" .oidc.clientId "OIDC_SCOPES" (join "," (concat .oidc.scopes ($mcp.oidc.scopes | default list) | uniq))
  "IMPERSONATE_USERS" (toJson $mcp.oidc.users) "IMPERSONATE_GROUPS" (toJson ($mcp.oidc.groups | default list))
  "OIDC_USERNAME_CLAIM" .impersonation.usernameClaim "OIDC_USERNAME_PREFIX" .impersonation.usernamePrefix
  "OIDC_GROUPS_CLAIM" .impersonation.groupsClaim "OIDC_GROUPS_PREFIX" .impersonation.groupsPrefix
  "OIDC_ASSUME_EMAIL_VERIFIED" .impersonation.assumeEmailVerified
) }}
{{- if .oidc.caSecret.name }}
{{- $items := list (dict "key" .oidc.caSecret.key "path" "value") }}
{{- $_ := set $settings "OIDC_CA_FILE" (printf "%s/oidc-ca/value" $folder) }}
{{- $volumes = append $volumes (dict "name" "oidc-ca" "secret" (dict "secretName" .oidc.caSecret.name "defaultMode" 0440 "items" $items)) }}
{{- $mounts = append $mounts (dict "name" "oidc-ca" "mountPath" (printf "%s/oidc-ca" $folder) "readOnly" true) }}
{{- end }}
{{- end }}
{{- with $mcp.oidc.audience }}{{ $args = append $args (printf "--oidc-audience=%s" . | quote) }}{{ end }}
{{- end }}
{{- $env := list }}
{{- range $setting, $value := $settings }}
{{- if $value }}
{{- $env = append $env (dict "name" (printf "INCIDENT_COMMANDER_CONSOLE_%s" $setting) "value" (toString $value)) }}
{{- end }}
{{- end }}
# The MCP server has its own pods even in all-in-one mode, so that its callers are never near a signing key.
{{ include "incident-commander.deployment" (dict
  "root" . "component" "mcp" "settings" $mcp "args" $args
  "ports" (dict "mcp" 8443) "port" 8443 "scheme" "HTTPS" "withoutMetrics" true
  "env" $env "volumes" $volumes "mounts" $mounts
  "lifecycle" (dict "preStop" (dict "sleep" (dict "seconds" 5)))
) }}
---
apiVersion: v1
kind: Service
metadata:
  name: mcp
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
    app.kubernetes.io/component: mcp
  {{- with ($mcp.service).annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ ($mcp.service).type | default "ClusterIP" }}
  selector:
    {{- include "incident-commander.selector" . | nindent 4 }}
    app.kubernetes.io/component: mcp
  ports:
    - {name: https, port: 443, targetPort: mcp, appProtocol: https}
{{- if not $mcp.tls.secretName }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: mcp
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
spec:
  secretName: mcp-tls
  dnsNames: [{{ (urlParse $url).hostname | quote }}]
  issuerRef:
    name: {{ required "mcp.tls.certManager.issuerRef.name is empty: name the issuer that signs the MCP server's certificate" ($mcp.tls.certManager.issuerRef).name }}
    kind: {{ $mcp.tls.certManager.issuerRef.kind | default "ClusterIssuer" }}
{{- end }}
{{- end }}

apiVersion: v1
kind: Secret
metadata:
  {{- include "metadata" . | nindent 2 }}
stringData:
  app.ini: |
    {{- range $key, $value := .Values.config.DEFAULT }}
    {{ $key }} = {{ $value }}
    {{- end }}
    {{- range $section, $settings := omit .Values.config "DEFAULT" }}
    [{{ $section }}]
    {{- range $key, $value := $settings }}
    {{ $key }} = {{ $value }}
    {{- end }}
    {{- end }}

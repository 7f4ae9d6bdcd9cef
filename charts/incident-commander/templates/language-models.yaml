{{- if .Values.languageModels.models }}
# Language models and their budgets. API keys are mounted from Secrets into the same directory.
apiVersion: v1
kind: ConfigMap
metadata:
  name: language-models
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
data:
  language-models.yaml: |
    {{- include "incident-commander.languageModels" . | nindent 4 }}
{{- end }}

{{/* Map of env, volumes and mounts for the pod that runs the executor. No other pod gets forge credentials. */}}
{{- define "incident-commander.gitOpsParts" -}}
{{- if not (include "incident-commander.hasGitOps" .) -}}
env: []
{{- else -}}
env:
  - {name: INCIDENT_COMMANDER_GITOPS_ARGO_NAMESPACE, value: {{ (.Values.gitOps).argoNamespace | default "argocd" | quote }}}
  - {name: INCIDENT_COMMANDER_GITOPS_MAX_PAUSE_SECONDS, value: {{ (.Values.gitOps).maxPauseSeconds | default 14400 | int | quote }}}
{{- end }}
{{- with (.Values.gitOps).repositories }}
{{- $secrets := list }}
{{- range . }}{{ $secrets = append $secrets .credentials | uniq }}{{ end }}
  - {name: INCIDENT_COMMANDER_GITOPS_REPOSITORIES, value: {{ toJson . | quote }}}
  - {name: INCIDENT_COMMANDER_GITOPS_CREDENTIALS_DIR, value: /var/run/incident-commander/forges}
  - {name: INCIDENT_COMMANDER_GITOPS_RENDERER_URL, value: "http://renderer.{{ $.Release.Namespace }}.svc:8082"}
  {{- if and ($.Values.console).enabled $.Values.console.url (not $.Values.allInOne.enabled) }}
  - {name: INCIDENT_COMMANDER_CONSOLE_URL, value: {{ $.Values.console.url | quote }}}
  {{- end }}
volumes:
  {{- range $index, $secret := $secrets }}
  {{- /* Optional, so that one team's missing Secret does not stop the executor. */}}
  - {name: forge-{{ $index }}, secret: {secretName: {{ $secret | quote }}, defaultMode: 0440, optional: true}}
  {{- end }}
mounts:
  {{- range $index, $secret := $secrets }}
  - {name: forge-{{ $index }}, mountPath: /var/run/incident-commander/forges/{{ $secret }}, readOnly: true}
  {{- end }}
{{- else }}
volumes: []
mounts: []
{{- end -}}
{{- end }}

# `helm test`: checks that every component is running and ready.
apiVersion: v1
kind: Pod
metadata:
  name: installation-test
  namespace: {{ .Release.Namespace }}
  {{- $metadata := include "incident-commander.metadataWithoutSidecar" (dict "root" . "component" "test") | fromYaml }}
  {{- $hook := dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
  {{- merge (dict "annotations" $hook) $metadata | toYaml | nindent 2 }}
spec:
  {{- include "incident-commander.hookPodSettings" . | replace "automountServiceAccountToken: true" "automountServiceAccountToken: false" | nindent 2 }}
  restartPolicy: Never
  containers:
    - name: test
      {{- include "incident-commander.containerSettings" . | nindent 6 }}
      command: [/app/bin/python, -c]
      args:
        - |
          {{- .Files.Get "files/installation-test.py" | nindent 10 }}
      env:
        - {name: GATEWAY, value: "{{ include "incident-commander.gatewayScheme" . | lower }}://gateway:{{ .Values.gateway.service.port }}"}
        {{- $pods := add .Values.coordinator.replicas .Values.executor.replicas (mul 6 .Values.agents.replicas) }}
        - {name: PODS_WITH_METRICS, value: {{ .Values.allInOne.enabled | ternary 1 $pods | add 1 (empty .Values.prometheus.url | ternary 0 1) (empty (.Values.investigator).enabled | ternary 0 1) | quote }}}
      resources:
        requests: {cpu: 25m, memory: 32Mi}
        limits: {memory: 128Mi}

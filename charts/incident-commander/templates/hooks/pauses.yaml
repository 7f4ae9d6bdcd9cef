{{- $has := .Capabilities.APIVersions.Has "argoproj.io/v1alpha1/Application" }}
{{- range list "kustomize.toolkit.fluxcd.io/v1" "helm.toolkit.fluxcd.io/v2" }}{{ $has = or $has ($.Capabilities.APIVersions.Has .) }}{{ end }}
{{- if and (include "incident-commander.hasGitOps" .) (or $has .Values.gitOps.repositories) }}
# Stops an uninstall while reconciliation is paused: nothing would end the pause later, and ending it now would redeploy the
# fault. The Job's log lists the pauses.
apiVersion: batch/v1
kind: Job
metadata:
  name: check-gitops-pauses
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
    app.kubernetes.io/component: setup
  annotations:
    helm.sh/hook: pre-delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 120
  template:
    metadata:
      {{- include "incident-commander.metadataWithoutSidecar" (dict "root" . "component" "setup") | nindent 6 }}
    spec:
      {{- include "incident-commander.hookPodSettings" . | nindent 6 }}
      serviceAccountName: executor
      restartPolicy: Never
      containers:
        - name: pauses
          {{- include "incident-commander.containerSettings" . | nindent 10 }}
          args: [pauses, --check]
          resources:
            requests: {cpu: 50m, memory: 96Mi}
            limits: {memory: 256Mi}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
{{- end }}

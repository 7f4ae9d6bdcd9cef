# Runs before install and upgrade: checks the stored policies, updates the CRDs and creates any missing signing key. Keys are
# generated in the cluster and never appear in values, manifests or the release. Helm deletes the hook's permissions whether
# it succeeds or fails. The policy in admission.yaml restricts them further, and the hook first checks that this policy is
# enforced.
{{- $hook := dict "helm.sh/hook" "pre-install,pre-upgrade" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $before := merge (dict "helm.sh/hook-weight" "-5") $hook }}
{{- if (.Values.argoCD).enabled }}
{{- $hook = merge (dict "argocd.argoproj.io/hook" "Sync" "argocd.argoproj.io/sync-wave" "-1") $hook }}
{{- $before = merge (dict "argocd.argoproj.io/hook" "Sync" "argocd.argoproj.io/sync-wave" "-5"
  "argocd.argoproj.io/hook-delete-policy" "BeforeHookCreation,HookSucceeded,HookFailed") $before }}
{{- end }}
{{- $crds := list }}
{{- range splitList " " (include "incident-commander.crds" .) }}
{{- $crds = append $crds (printf "%s.incidentcommander.io" .) }}
{{- end }}
{{- $roles := splitList " " (include "incident-commander.roles" .) }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: setup
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
  annotations:
    {{- toYaml $before | nindent 4 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-setup
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
  annotations:
    {{- toYaml $before | nindent 4 }}
rules:
  {{- if .Values.crds.install }}
  # RBAC cannot restrict a create by name.
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    verbs: [create]
  {{- end }}
  # Check that the CRDs match this version.{{ if .Values.crds.install }} Update them if not.{{ end }}
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames: [{{ join ", " $crds }}]
    verbs: [get{{ if .Values.crds.install }}, patch{{ end }}]
  # RBAC cannot restrict a create by name.
  - apiGroups: [incidentcommander.io]
    resources: [agents]
    verbs: [create]
  # Register the public keys. No other component may write them.
  - apiGroups: [incidentcommander.io]
    resources: [agents]
    resourceNames: [{{ join ", " (sortAlpha $roles) }}]
    verbs: [get, patch]
  # Find the policies in mode Auto.
  - apiGroups: [incidentcommander.io]
    resources: [remediationpolicies]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-setup
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
  annotations:
    {{- toYaml $before | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-setup
subjects:
  - kind: ServiceAccount
    name: setup
    namespace: {{ .Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: incident-commander-setup
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
  annotations:
    {{- toYaml $before | nindent 4 }}
rules:
  # RBAC cannot restrict a create by name.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  # Read existing keys. The hook never modifies them.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ range $i, $role := sortAlpha $roles }}{{ if $i }}, {{ end }}agent-{{ $role }}-key{{ end }}]
    verbs: [get]
  # Find out what the installed version detects.
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: incident-commander-setup
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
  annotations:
    {{- toYaml $before | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: incident-commander-setup
subjects:
  - kind: ServiceAccount
    name: setup
    namespace: {{ .Release.Namespace }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: setup
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
    app.kubernetes.io/component: setup
  annotations:
    {{- toYaml $hook | nindent 4 }}
spec:
  backoffLimit: 3
  activeDeadlineSeconds: 240
  template:
    metadata:
      {{- include "incident-commander.metadataWithoutSidecar" (dict "root" . "component" "setup") | nindent 6 }}
    spec:
      {{- include "incident-commander.hookPodSettings" . | nindent 6 }}
      serviceAccountName: setup
      restartPolicy: Never
      initContainers:
        - name: guarded
          {{- include "incident-commander.containerSettings" . | nindent 10 }}
          args: [keys, guarded, --namespace, {{ .Release.Namespace }}]
          resources: &resources
            requests: {cpu: 50m, memory: 96Mi}
            limits: {memory: 256Mi}
          volumeMounts: &mounts
            - {name: tmp, mountPath: /tmp}
        - name: preset
          {{- include "incident-commander.containerSettings" . | nindent 10 }}
          args: [preset, check, {{ .Values.preset }}, --namespace, {{ .Release.Namespace }}]
          resources: *resources
          volumeMounts: *mounts
        - name: crds
          {{- include "incident-commander.containerSettings" . | nindent 10 }}
          args: [crds, {{ .Values.crds.install | ternary "apply" "check" }}]
          resources: *resources
          volumeMounts: *mounts
      containers:
        - name: keys
          {{- include "incident-commander.containerSettings" . | nindent 10 }}
          args: [keys, init, --namespace, {{ .Release.Namespace }}, --days, {{ .Values.keys.validityDays | quote }}]
          resources: *resources
          volumeMounts: *mounts
      volumes:
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}

{{- if include "incident-commander.hasGitOps" . }}
# Pauses and git write-back. The admission policy executor-gitops-pause-only restricts every patch.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-gitops
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
rules:
  {{- if .Values.gitOps.repositories }}
  # Publish dry-run results for doctor. The admission policy executor-gitops-events-only allows no other Event.
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  {{- end }}
  # Find a workload's source, record the last healthy revision, refresh, pause and resume.
  - apiGroups: [argoproj.io]
    resources: [applications]
    verbs: [get, list, patch]
  # Check whether the parent would undo a pause.
  - apiGroups: [argoproj.io]
    resources: [applicationsets]
    verbs: [get]
  {{- if .Values.gitOps.repositories }}
  # Find the workloads for the dry run.
  - apiGroups: [argoproj.io]
    resources: [rollouts]
    verbs: [list]
  {{- end }}
  # As for Applications.
  - apiGroups: [helm.toolkit.fluxcd.io]
    resources: [helmreleases]
    verbs: [get, list, patch]
  # As for Applications.
  - apiGroups: [kustomize.toolkit.fluxcd.io]
    resources: [kustomizations]
    verbs: [get, list, patch]
  # Find the directory in git from which an ExternalArtifact is built.
  - apiGroups: [source.extensions.fluxcd.io]
    resources: [artifactgenerators]
    verbs: [list]
  # Find the commit from which an artifact or chart was built.
  - apiGroups: [source.toolkit.fluxcd.io]
    resources: [externalartifacts, helmcharts]
    verbs: [list]
  {{- if .Values.gitOps.repositories }}
  # Find the URL of a chart, to render it.
  - apiGroups: [source.toolkit.fluxcd.io]
    resources: [helmrepositories, ocirepositories]
    verbs: [get]
  {{- end }}
  # Read the repository's URL and revision, and refresh it.
  - apiGroups: [source.toolkit.fluxcd.io]
    resources: [gitrepositories]
    verbs: [get, list, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-gitops
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-gitops
subjects:
  - kind: ServiceAccount
    name: executor
    namespace: {{ .Release.Namespace }}
{{- end }}

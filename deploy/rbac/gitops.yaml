# Made by `make manifests` of charts/incident-commander/templates/rbac/gitops.yaml: edit that one.
# Pauses and git write-back. The admission policy executor-gitops-pause-only restricts every patch.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-gitops
  labels:
    app.kubernetes.io/part-of: incident-commander
rules:
  # Find a workload's source, record the last healthy revision, refresh, pause and resume.
  - apiGroups: [argoproj.io]
    resources: [applications]
    verbs: [get, list, patch]
  # Check whether the parent would undo a pause.
  - apiGroups: [argoproj.io]
    resources: [applicationsets]
    verbs: [get]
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
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-gitops
subjects:
  - kind: ServiceAccount
    name: executor
    namespace: incident-commander

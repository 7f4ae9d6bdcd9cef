# Made by `make manifests` of charts/incident-commander/templates/rbac/actions.yaml: edit that one.
# Write permissions for the enabled actions, generated from the chart's files/actions.yaml. The executor uses them to apply
# certified plans. The admission policy agents-dry-run-only limits the verification agent to dry runs.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-actions
  labels:
    app.kubernetes.io/part-of: incident-commander
rules:
  # PatchObject, RevertChange.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [patch]
  # DeletePod.
  - apiGroups: [""]
    resources: [pods]
    verbs: [delete]
  # EvictPod.
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  # SetResources.
  - apiGroups: [""]
    resources: [pods/resize]
    verbs: [patch]
  # PatchObject, RevertChange.
  - apiGroups: [""]
    resources: [services]
    verbs: [patch]
  # PatchObject, RestartRollout, RevertChange, RollbackRollout, ScaleWorkload, SetEnv, SetResources.
  - apiGroups: [apps]
    resources: [daemonsets, deployments, statefulsets]
    verbs: [patch]
  # DeletePod.
  - apiGroups: [apps]
    resources: [replicasets]
    verbs: [patch]
  # RestartRollout.
  - apiGroups: [argoproj.io]
    resources: [rollouts]
    verbs: [patch]
  # AbortRollout.
  - apiGroups: [argoproj.io]
    resources: [rollouts/status]
    verbs: [patch]
  # PatchHPA, PatchObject, RevertChange.
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [patch]
  # PatchObject, RevertChange.
  - apiGroups: [batch]
    resources: [cronjobs]
    verbs: [patch]
  # RunJob.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [create, delete]
  # DeleteJob.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [create, delete, patch]
  # SuspendJob.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [patch]
  # PatchObject, RevertChange.
  - apiGroups: [gateway.networking.k8s.io]
    resources: [httproutes]
    verbs: [patch]
  # PatchObject, RevertChange.
  - apiGroups: [networking.k8s.io]
    resources: [ingresses]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-executor-actions
  labels:
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-actions
subjects:
  - kind: ServiceAccount
    name: executor
    namespace: incident-commander
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-agent-verification-dry-run
  labels:
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-actions
subjects:
  - kind: ServiceAccount
    name: agent-verification
    namespace: incident-commander

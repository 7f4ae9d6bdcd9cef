# Only the executor may modify workloads, and only with a valid certificate. Its write permissions for actions are in
# actions.yaml. It cannot exec into pods, access Secrets, or modify RBAC, ServiceAccounts, CRDs or its own policies.
# Rules are sorted by API group and resource, each with its purpose.
{{ include "incident-commander.serviceAccount" (dict "root" . "component" "executor") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-executor
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
rules:
  {{- if (.Values.actions).RevertChange }}
  # The target of RevertChange.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get]
  {{- end }}
  # Re-read the target, its related objects and the namespace opt-in just before writing.
  - apiGroups: [""]
    resources: [namespaces, nodes, persistentvolumeclaims, persistentvolumes, pods, services]
    verbs: [get, list]
  # The target and its revisions.
  - apiGroups: [apps]
    resources: [controllerrevisions, daemonsets, deployments, replicasets, statefulsets]
    verbs: [get, list]
  # An Argo Rollout is a workload, and the owner of its ReplicaSets.
  - apiGroups: [argoproj.io]
    resources: [rollouts]
    verbs: [get]
  # The target, or an autoscaler that scales it.
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [get, list]
  # The target, and owners of pods.
  - apiGroups: [batch]
    resources: [cronjobs, jobs]
    verbs: [get, list]
  # The Escalate action reads its target, which can be of any supported kind.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [get, list]
  # A route whose edit is reverted or escalated.
  - apiGroups: [gateway.networking.k8s.io]
    resources: [httproutes]
    verbs: [get]
  # Certificates are verified against the public keys, plans against their Runbooks, guards against the policies. Never written.
  - apiGroups: [incidentcommander.io]
    resources: [agents, remediationpolicies, runbooks]
    verbs: [get, list]
  # Watch for plans to execute.
  - apiGroups: [incidentcommander.io]
    resources: [incidents]
    verbs: [get, list, watch]
  # Intent before a write and outcome after it. Admission limits this to status.execution.
  - apiGroups: [incidentcommander.io]
    resources: [incidents/status]
    verbs: [patch]
  # Declared callers belong to the blast radius.
  - apiGroups: [incidentcommander.io]
    resources: [serviceprofiles]
    verbs: [list]
  # An Ingress whose edit is reverted or escalated.
  - apiGroups: [networking.k8s.io]
    resources: [ingresses]
    verbs: [get]
  # LimitTraffic is refused if another NetworkPolicy already applies to the target.
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [get, list]
  # PodDisruptionBudgets are respected.
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list]
  # Check that the StorageClass supports volume expansion.
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get, list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-executor
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-executor
subjects:
  - kind: ServiceAccount
    name: executor
    namespace: {{ .Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: incident-commander-executor
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
rules:
  # RBAC cannot restrict a create by name; the admission policy own-objects-only does.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create]
  # The circuit breaker (tripped by the executor, reset by a user) and the past attempts that guards need.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [incident-commander-circuit-breaker, incident-commander-attempts]
    verbs: [get, patch]
  # RBAC cannot restrict a create by name; the admission policy own-objects-only does.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  # Leader election.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [executor]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: incident-commander-executor
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: incident-commander-executor
subjects:
  - kind: ServiceAccount
    name: executor
    namespace: {{ .Release.Namespace }}

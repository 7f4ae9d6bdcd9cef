{{- if include "incident-commander.hasHelmRunner" . }}
# The Helm runner has no permission on workloads or Secrets. Each team lets it impersonate one of its own ServiceAccounts.
# Rules are sorted by API group and resource, each with its purpose.
{{ include "incident-commander.serviceAccount" (dict "root" . "component" "helm-runner") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-helm-runner
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
rules:
  # The opt-in, the declaration and the account's name.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  # The guards check whether a replaced pod can be scheduled again, and what its volumes keep.
  - apiGroups: [""]
    resources: [nodes, persistentvolumes]
    verbs: [get, list]
  # It repeats the executor's checks of the certificate, the plan's source and the guards.
  - apiGroups: [incidentcommander.io]
    resources: [agents, fixproposals, remediationpolicies, runbooks, serviceprofiles]
    verbs: [get, list]
  # Watch for rollbacks, and report on them. Admission limits the patch to one annotation.
  - apiGroups: [incidentcommander.io]
    resources: [incidents]
    verbs: [get, list, patch, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-helm-runner
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-helm-runner
subjects:
  - kind: ServiceAccount
    name: helm-runner
    namespace: {{ .Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: incident-commander-helm-runner
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
rules:
  # The emergency stop, and the past attempts that guards need.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [incident-commander-circuit-breaker, incident-commander-attempts]
    verbs: [get]
  {{- range $role := splitList " " (include "incident-commander.journals" .) }}
  # The journal of agent {{ $role }}.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: {{ include "incident-commander.journalParts" $role }}
    verbs: [get]
  {{- end }}
  # RBAC cannot restrict a create by name; the admission policy own-objects-only does.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  # Leader election.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [helm-runner]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: incident-commander-helm-runner
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: incident-commander-helm-runner
subjects:
  - kind: ServiceAccount
    name: helm-runner
    namespace: {{ .Release.Namespace }}
{{- end }}

# Change journal: two agents watch for changes by users and controllers, and each keeps an independent journal.
# Rules are sorted by API group and resource, each with its purpose.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-changes
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
rules:
  # Application configuration, identity and placement. No Secrets.
  - apiGroups: [""]
    resources: [configmaps, limitranges, namespaces, nodes, resourcequotas, serviceaccounts, services]
    verbs: [list, watch]
  # Webhooks can refuse every object.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations]
    verbs: [list, watch]
  # Workloads.
  - apiGroups: [apps]
    resources: [daemonsets, deployments, statefulsets]
    verbs: [list, watch]
  # Check which kinds the creator of a ChangeQuery may list.
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
  # Autoscalers.
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [list, watch]
  # Batch workloads. Helm and Argo CD delete a hook's Job, which may have migrated data.
  - apiGroups: [batch]
    resources: [cronjobs, jobs]
    verbs: [list, watch]
  # Gateway API routing.
  - apiGroups: [gateway.networking.k8s.io]
    resources: [httproutes]
    verbs: [list, watch]
  # Receive the queries of users who cannot read the whole journal, and delete them afterwards.
  - apiGroups: [incidentcommander.io]
    resources: [changequeries]
    verbs: [delete, get, list, watch]
  # Respond to them. The admission policy change-queries limits each agent to its own field.
  - apiGroups: [incidentcommander.io]
    resources: [changequeries/status]
    verbs: [patch]
  # The network path from a client to a pod.
  - apiGroups: [networking.k8s.io]
    resources: [ingresses, networkpolicies]
    verbs: [list, watch]
  # How many pods may be disrupted.
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [list, watch]
  # RBAC permissions.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterrolebindings, clusterroles, rolebindings, roles]
    verbs: [list, watch]
  # Pods that name a missing PriorityClass are refused.
  - apiGroups: [scheduling.k8s.io]
    resources: [priorityclasses]
    verbs: [list, watch]
  {{- range .Values.changes.resources }}
  {{- $parts := regexSplit "\\." . 2 }}
  # changes.resources.
  - apiGroups: [{{ if gt (len $parts) 1 }}{{ last $parts }}{{ else }}""{{ end }}]
    resources: [{{ first $parts }}]
    verbs: [list, watch]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-changes
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-changes
subjects:
  {{- range $role := splitList " " (include "incident-commander.journals" .) }}
  - kind: ServiceAccount
    name: agent-{{ $role }}
    namespace: {{ $.Release.Namespace }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-changes-viewer
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
    # Aggregated into the view role, and through it into edit and admin.
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  # A query changes nothing, and returns only content that its creator may list.
  - apiGroups: [incidentcommander.io]
    resources: [changequeries]
    verbs: [create, get]
---
# Every component that evaluates or executes a plan reads both journals.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: incident-commander-changes-reader
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
rules:
  {{- range $role := splitList " " (include "incident-commander.journals" .) }}
  # The journal of agent {{ $role }}.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: {{ include "incident-commander.journalParts" $role }}
    verbs: [get]
  {{- end }}
  # Attribute an undo to the user who requested it, rather than to the operator.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [incident-commander-attempts]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: incident-commander-changes-reader
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: incident-commander-changes-reader
subjects:
  - kind: ServiceAccount
    name: coordinator
    namespace: {{ .Release.Namespace }}
  - kind: ServiceAccount
    name: executor
    namespace: {{ .Release.Namespace }}
  {{- range $role := splitList " " (include "incident-commander.roles" .) }}
  - kind: ServiceAccount
    name: agent-{{ $role }}
    namespace: {{ $.Release.Namespace }}
  {{- end }}
{{- range $role := splitList " " (include "incident-commander.journals" .) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: incident-commander-changes-{{ $role }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
rules:
  # RBAC cannot restrict a create by name; the admission policy own-objects-only does.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create]
  # Only this agent writes its journal.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: {{ include "incident-commander.journalParts" $role }}
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: incident-commander-changes-{{ $role }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: incident-commander-changes-{{ $role }}
subjects:
  - kind: ServiceAccount
    name: agent-{{ $role }}
    namespace: {{ $.Release.Namespace }}
{{- end }}

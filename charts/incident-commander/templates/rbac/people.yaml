# Roles for users and Alertmanager. The chart does not bind them.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-approver
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
rules:
  # Voters, public keys and policies. These are cluster-scoped, so with a RoleBinding also bind incident-verifier.
  - apiGroups: [incidentcommander.io]
    resources: [agents, notificationpolicies, remediationpolicies, runbooks]
    verbs: [get, list, watch]
  # Read proposed fixes. Proposing needs incident-proposer.
  - apiGroups: [incidentcommander.io]
    resources: [fixproposals]
    verbs: [get, list, watch]
  # Decisions are patches to spec. Admission checks the user's name and denies other changes (people-decide-only) unless the
  # user may `update` Incidents, so never add that verb here. Use a RoleBinding to limit this to one namespace.
  - apiGroups: [incidentcommander.io]
    resources: [incidents]
    verbs: [get, list, patch, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-reporter
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
rules:
  # For the ServiceAccount or user whose token Alertmanager sends: the gateway asks the API server whether it may
  # create Incidents in the alert's namespace. Also for kubectl incident trigger.
  - apiGroups: [incidentcommander.io]
    resources: [incidents]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-verifier
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
rules:
  # Public keys, policies and Runbooks, which kubectl incident verify and approve check a plan against. They are
  # cluster-scoped and not sensitive: bind this role to every approver with a ClusterRoleBinding.
  - apiGroups: [incidentcommander.io]
    resources: [agents, notificationpolicies, remediationpolicies, runbooks]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-viewer
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
    # Aggregated into the view role.
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  # Read proposed fixes. Proposing needs incident-proposer.
  - apiGroups: [incidentcommander.io]
    resources: [fixproposals]
    verbs: [get, list, watch]
  # Read-only access.
  - apiGroups: [incidentcommander.io]
    resources: [diagnosisrules, incidents, serviceprofiles]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-rule-editor
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
    # Aggregated into the edit role, and through it into admin.
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
  # A rule quotes log lines in Incidents: bind this only to users who may read the namespace's logs.
  - apiGroups: [incidentcommander.io]
    resources: [diagnosisrules]
    verbs: [create, delete, get, list, patch, update, watch]
---
# For incident-commander report month and kubectl incident similar, which show Incidents from all namespaces.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: incident-commander-records-reader
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
rules:
  # The records of ended Incidents, a ConfigMap for each month.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: {{ include "incident-commander.records" . }}
    verbs: [get]
  # Imported records.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: {{ include "incident-commander.imported" . }}
    verbs: [get]
---
# For the console's operations page.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: incident-commander-status-reader
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
rules:
  # The circuit breaker and language model spending, which cover all namespaces.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [incident-commander-circuit-breaker, incident-commander-model-costs]
    verbs: [get]
  # Agent heartbeats.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [list]
---
# For kubectl incident stop and resume, and the console's Stop fixes button. It covers all namespaces.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: incident-commander-emergency-stop
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
rules:
  # The first stop creates the circuit breaker by server-side apply, for which resourceNames also restricts create.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [incident-commander-circuit-breaker]
    verbs: [create, get, patch]
---
# For incident-commander memory import and delete.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: incident-commander-memory-writer
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
rules:
  # RBAC cannot restrict a create by name: bind this only to users who may create ConfigMaps in this namespace.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: {{ include "incident-commander.imported" . }}
    verbs: [get, patch]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: {{ include "incident-commander.records" . }}
    verbs: [get, patch]

{{- if (.Values.investigator).enabled }}
# The investigator reads what the diagnosis agent reads. It can store nothing but FixProposals.
{{ include "incident-commander.serviceAccount" (dict "root" . "component" "investigator") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-investigator
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
rules:
  # Pods and what they run on.
  - apiGroups: [""]
    resources: [events, limitranges, namespaces, nodes, persistentvolumeclaims, persistentvolumes, pods, resourcequotas, services]
    verbs: [get, list]
  # Workloads and their revisions.
  - apiGroups: [apps]
    resources: [controllerrevisions, daemonsets, deployments, replicasets, statefulsets]
    verbs: [get, list]
  # Authenticate the coordinator and the console.
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  # Check each read against the asker's permissions.
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
  # Autoscalers.
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [get, list]
  # Batch workloads.
  - apiGroups: [batch]
    resources: [cronjobs, jobs]
    verbs: [get, list]
  # Service backends.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [get, list]
  # Routes to a Service.
  - apiGroups: [gateway.networking.k8s.io]
    resources: [httproutes]
    verbs: [get, list]
  # The Incident in question, and similar ones.
  - apiGroups: [incidentcommander.io]
    resources: [incidents]
    verbs: [get, list]
  {{- if .Values.investigator.proposeFixes }}
  # Preview and submit fixes, and read the results of earlier ones.
  - apiGroups: [incidentcommander.io]
    resources: [fixproposals]
    verbs: [create, get, list]
  # Suggest one of the team's custom fixes, or propose one whose action the policy lists.
  - apiGroups: [incidentcommander.io]
    resources: [remediationpolicies, runbooks]
    verbs: [list]
  # Admission requires a proposer's `get` on each target.
  {{- range $group, $kinds := .Files.Get "files/fix-targets.yaml" | fromYaml }}
  - apiGroups: [{{ quote $group }}]
    resources: [{{ values $kinds | sortAlpha | join ", " }}]
    verbs: [get]
  {{- end }}
  {{- end }}
  # Routing and filtering.
  - apiGroups: [networking.k8s.io]
    resources: [ingresses, networkpolicies]
    verbs: [get, list]
  # Blocked evictions.
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list]
  # Preemption.
  - apiGroups: [scheduling.k8s.io]
    resources: [priorityclasses]
    verbs: [get, list]
  # Volume provisioning.
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get, list]
  # Traefik names its request metrics after routes.
  - apiGroups: [traefik.io]
    resources: [ingressroutes]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-investigator
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-investigator
subjects:
  - kind: ServiceAccount
    name: investigator
    namespace: {{ $.Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-investigator-evidence
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-agent-diagnosis
subjects:
  - kind: ServiceAccount
    name: investigator
    namespace: {{ $.Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: incident-commander-investigator-records
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: incident-commander-records-reader
subjects:
  - kind: ServiceAccount
    name: investigator
    namespace: {{ $.Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: incident-commander-investigator-changes
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: incident-commander-changes-reader
subjects:
  - kind: ServiceAccount
    name: investigator
    namespace: {{ $.Release.Namespace }}
{{- if (.Values.console).enabled }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: incident-commander-console-costs
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
rules:
  # Charge each question to the language model budget.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [incident-commander-model-costs]
    verbs: [get, patch]
  # RBAC cannot restrict a create by name; the admission policy own-objects-only does.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: incident-commander-console-costs
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: incident-commander-console-costs
subjects:
  - kind: ServiceAccount
    name: console
    namespace: {{ $.Release.Namespace }}
{{- end }}
{{- end }}

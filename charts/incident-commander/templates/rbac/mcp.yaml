{{- if (.Values.mcp).enabled }}
# The MCP server uses a permission only after a SubjectAccessReview shows that the caller has it too. It cannot read
# Secrets, impersonate, decide on an Incident or change a workload.
{{ include "incident-commander.serviceAccount" (dict "root" . "component" "mcp") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-mcp
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
rules:
  # Pods and what they run on.
  - apiGroups: [""]
    resources: [events, namespaces, nodes, persistentvolumes]
    verbs: [get, list]
  # Workloads, their routing and their limits.
  {{- range $group, $kinds := .Files.Get "files/fix-targets.yaml" | fromYaml }}
  - apiGroups: [{{ quote $group }}]
    resources: [{{ values $kinds | sortAlpha | join ", " }}]
    verbs: [get, list]
  {{- end }}
  # Revisions of StatefulSets and DaemonSets.
  - apiGroups: [apps]
    resources: [controllerrevisions]
    verbs: [get, list]
  # Authenticate ServiceAccounts.
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  # Check each request against the caller's permissions.
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
  # Service backends.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [get, list]
  # Incidents, and the keys and quorum that verify their certificates.
  - apiGroups: [incidentcommander.io]
    resources: [agents, incidents, remediationpolicies]
    verbs: [get, list]
  # Request the changes that a caller may see.
  - apiGroups: [incidentcommander.io]
    resources: [changequeries]
    verbs: [create, get]
  {{- if include "incident-commander.canWrite" $ }}
  # Preview, submit and follow a caller's fix. Admission limits patch to the withdrawal of a fix that the server submitted.
  - apiGroups: [incidentcommander.io]
    resources: [fixproposals]
    verbs: [create, get, list, patch]
  {{- end }}
  # Preemption.
  - apiGroups: [scheduling.k8s.io]
    resources: [priorityclasses]
    verbs: [get, list]
  # Volume provisioning.
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get, list]
{{- $roles := dict "mcp" "ClusterRole" "agent-diagnosis" "ClusterRole" "records-reader" "Role" }}
{{- $_ := set $roles "changes-reader" "Role" }}
{{- range $role, $kind := $roles }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata:
  name: incident-commander-mcp{{ if ne $role "mcp" }}-{{ $role }}{{ end }}
  {{- if eq $kind "Role" }}
  namespace: {{ $.Release.Namespace }}
  {{- end }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: {{ $kind }}
  name: incident-commander-{{ $role }}
subjects:
  - kind: ServiceAccount
    name: mcp
    namespace: {{ $.Release.Namespace }}
{{- end }}
{{- end }}

# The detector watches workloads and reports failures to the gateway. It has no signing key and modifies no workload.
# Rules are sorted by API group and resource, each with its purpose.
{{ include "incident-commander.serviceAccount" (dict "root" . "component" "detector") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-detector
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
rules:
  # Configuration edits, and the addresses of dependencies.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [list, watch]
  # Record verdicts.
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
  # A proxy's backend name can be ambiguous between namespaces.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [list]
  # Failing containers, and Services without a ready pod.
  - apiGroups: [""]
    resources: [pods, services]
    verbs: [list, watch]
  # Workloads and their revisions.
  - apiGroups: [apps]
    resources: [controllerrevisions, daemonsets, deployments, replicasets, statefulsets]
    verbs: [list, watch]
  # An Argo Rollout is a workload.
  - apiGroups: [argoproj.io]
    resources: [rollouts]
    verbs: [list, watch]
  # An autoscaler's metrics name a worker's queues.
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [list]
  # A Job is a change that the journals do not record.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [list, watch]
  # Gateways name their request metrics after routes.
  - apiGroups: [gateway.networking.k8s.io]
    resources: [httproutes]
    verbs: [list]
  # The gateway requires create of every sender. After a restart, list finds the alerts that are still firing.
  - apiGroups: [incidentcommander.io]
    resources: [incidents]
    verbs: [create, list]
  # A policy can turn detection off.
  - apiGroups: [incidentcommander.io]
    resources: [remediationpolicies]
    verbs: [list, watch]
  # A team's own request metrics.
  - apiGroups: [incidentcommander.io]
    resources: [serviceprofiles]
    verbs: [list]
  # KEDA's triggers name a worker's queues.
  - apiGroups: [keda.sh]
    resources: [scaledobjects]
    verbs: [list]
  # The URLs that blackbox probes request.
  - apiGroups: [networking.k8s.io]
    resources: [ingresses]
    verbs: [list]
  # Traefik names its request metrics after routes.
  - apiGroups: [traefik.io]
    resources: [ingressroutes]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-detector
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-detector
subjects:
  - kind: ServiceAccount
    name: detector
    namespace: {{ .Release.Namespace }}
---
# The journals show the changes of all other kinds, so the detector needs no access to those objects.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: incident-commander-detector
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
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: incident-commander-detector
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: incident-commander-detector
subjects:
  - kind: ServiceAccount
    name: detector
    namespace: {{ .Release.Namespace }}

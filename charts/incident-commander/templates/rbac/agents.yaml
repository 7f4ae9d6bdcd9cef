# Permissions shared by the six agents: read evidence, and write their statement and vote annotations. Agents do not read
# Secrets; they detect missing Secrets and keys from kubelet Events and container waiting messages.
# Rules are sorted by API group and resource, each with its purpose.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-agent
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
rules:
  {{- if (.Values.actions).RevertChange }}
  # Each agent independently checks what changed and which values a revert restores.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, list]
  {{- end }}
  # Evidence: pod placement, Events and resource limits.
  - apiGroups: [""]
    resources: [events, limitranges, namespaces, nodes, persistentvolumeclaims, persistentvolumes, pods, resourcequotas, services]
    verbs: [get, list]
  # Evidence: workloads and their revisions.
  - apiGroups: [apps]
    resources: [controllerrevisions, daemonsets, deployments, replicasets, statefulsets]
    verbs: [get, list]
  # An Argo Rollout is a workload, and the owner of its ReplicaSets.
  - apiGroups: [argoproj.io]
    resources: [rollouts]
    verbs: [get, list]
  # Evidence: autoscalers.
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [get, list]
  # Evidence: jobs.
  - apiGroups: [batch]
    resources: [cronjobs, jobs]
    verbs: [get, list]
  # Evidence: Service backends.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [get, list]
  # Evidence: routes to a Service.
  - apiGroups: [gateway.networking.k8s.io]
    resources: [httproutes]
    verbs: [get, list]
  # Voters, policies and Runbooks.
  - apiGroups: [incidentcommander.io]
    resources: [agents, remediationpolicies, runbooks]
    verbs: [get, list]
  # Publish statements and votes. Admission limits each agent to its own annotations. No access to the status subresource.
  - apiGroups: [incidentcommander.io]
    resources: [incidents]
    verbs: [get, list, patch, watch]
  # A team's own request metrics, and declared dependencies.
  - apiGroups: [incidentcommander.io]
    resources: [serviceprofiles]
    verbs: [list]
  # KEDA's triggers name a worker's queues.
  - apiGroups: [keda.sh]
    resources: [scaledobjects]
    verbs: [list]
  # Evidence: the network path from a client to a pod.
  - apiGroups: [networking.k8s.io]
    resources: [ingresses, networkpolicies]
    verbs: [get, list]
  # Evidence: how many pods may be disrupted.
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list]
  # Evidence: priorities and preemption.
  - apiGroups: [scheduling.k8s.io]
    resources: [priorityclasses]
    verbs: [get, list]
  # Evidence: support for volume expansion.
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get, list]
  # Traefik names its request metrics after routes.
  - apiGroups: [traefik.io]
    resources: [ingressroutes]
    verbs: [list]
{{- range $role := splitList " " (include "incident-commander.roles" .) }}
{{- $agent := printf "agent-%s" $role }}
---
{{ include "incident-commander.serviceAccount" (dict "root" $ "component" $agent) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-{{ $agent }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-agent
subjects:
  - kind: ServiceAccount
    name: {{ $agent }}
    namespace: {{ $.Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: incident-commander-{{ $agent }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
rules:
  # Read the circuit breaker and past attempts, to avoid proposing or approving a plan that the executor would refuse.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [incident-commander-circuit-breaker, incident-commander-attempts]
    verbs: [get]
  # RBAC cannot restrict a create by name; the admission policy own-objects-only does.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  # The heartbeat of an agent is its own Lease.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [{{ $agent }}]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: incident-commander-{{ $agent }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: incident-commander-{{ $agent }}
subjects:
  - kind: ServiceAccount
    name: {{ $agent }}
    namespace: {{ $.Release.Namespace }}
{{- end }}

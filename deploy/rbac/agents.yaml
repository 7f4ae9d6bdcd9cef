# Made by `make manifests` of charts/incident-commander/templates/rbac/agents.yaml: edit that one.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: agent-detection
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
automountServiceAccountToken: false
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: agent-diagnosis
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
automountServiceAccountToken: false
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: agent-prediction
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
automountServiceAccountToken: false
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: agent-resolution
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
automountServiceAccountToken: false
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: agent-communication
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
automountServiceAccountToken: false
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: agent-verification
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
automountServiceAccountToken: false
---
# Permissions shared by the six agents: read evidence, and write their statement and vote annotations. Agents do not read
# Secrets; they detect missing Secrets and keys from kubelet Events and container waiting messages.
# Rules are sorted by API group and resource, each with its purpose.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-agent
  labels:
    app.kubernetes.io/part-of: incident-commander
rules:
  # Each agent independently checks what changed and which values a revert restores.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, list]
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
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-agent-detection
  labels:
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-agent
subjects:
  - kind: ServiceAccount
    name: agent-detection
    namespace: incident-commander
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-agent-diagnosis
  labels:
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-agent
subjects:
  - kind: ServiceAccount
    name: agent-diagnosis
    namespace: incident-commander
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-agent-prediction
  labels:
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-agent
subjects:
  - kind: ServiceAccount
    name: agent-prediction
    namespace: incident-commander
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-agent-resolution
  labels:
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-agent
subjects:
  - kind: ServiceAccount
    name: agent-resolution
    namespace: incident-commander
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-agent-communication
  labels:
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-agent
subjects:
  - kind: ServiceAccount
    name: agent-communication
    namespace: incident-commander
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-agent-verification
  labels:
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-agent
subjects:
  - kind: ServiceAccount
    name: agent-verification
    namespace: incident-commander
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: incident-commander-agent-detection
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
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
    resourceNames: [agent-detection]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: incident-commander-agent-diagnosis
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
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
    resourceNames: [agent-diagnosis]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: incident-commander-agent-prediction
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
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
    resourceNames: [agent-prediction]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: incident-commander-agent-resolution
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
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
    resourceNames: [agent-resolution]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: incident-commander-agent-communication
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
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
    resourceNames: [agent-communication]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: incident-commander-agent-verification
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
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
    resourceNames: [agent-verification]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: incident-commander-agent-detection
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: incident-commander-agent-detection
subjects:
  - kind: ServiceAccount
    name: agent-detection
    namespace: incident-commander
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: incident-commander-agent-diagnosis
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: incident-commander-agent-diagnosis
subjects:
  - kind: ServiceAccount
    name: agent-diagnosis
    namespace: incident-commander
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: incident-commander-agent-prediction
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: incident-commander-agent-prediction
subjects:
  - kind: ServiceAccount
    name: agent-prediction
    namespace: incident-commander
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: incident-commander-agent-resolution
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: incident-commander-agent-resolution
subjects:
  - kind: ServiceAccount
    name: agent-resolution
    namespace: incident-commander
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: incident-commander-agent-communication
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: incident-commander-agent-communication
subjects:
  - kind: ServiceAccount
    name: agent-communication
    namespace: incident-commander
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: incident-commander-agent-verification
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: incident-commander-agent-verification
subjects:
  - kind: ServiceAccount
    name: agent-verification
    namespace: incident-commander

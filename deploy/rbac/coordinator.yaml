# Made by `make manifests` of charts/incident-commander/templates/rbac/coordinator.yaml: edit that one.
# The coordinator counts votes and writes status. It cannot modify workloads, Secrets or its own policies.
# Rules are sorted by API group and resource, each with its purpose.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: coordinator
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-coordinator
  labels:
    app.kubernetes.io/part-of: incident-commander
rules:
  # One Event per transition.
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
  # Verify that a ConfigMap contains the values that were written.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get]
  # Check workload health and cited facts. No Secrets or logs.
  - apiGroups: [""]
    resources: [events, limitranges, namespaces, nodes, persistentvolumeclaims, persistentvolumes, pods, resourcequotas, services]
    verbs: [get, list]
  # Health and rollouts of workloads, before and after a change.
  - apiGroups: [apps]
    resources: [controllerrevisions, daemonsets, deployments, replicasets, statefulsets]
    verbs: [get, list]
  # An Argo Rollout is a workload, and the owner of its ReplicaSets.
  - apiGroups: [argoproj.io]
    resources: [rollouts]
    verbs: [get, list]
  # Health of autoscalers.
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [get, list]
  # Health of jobs.
  - apiGroups: [batch]
    resources: [cronjobs, jobs]
    verbs: [get, list]
  # Check that a Service has endpoints.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [get, list]
  # Routes that a diagnosis cites or a plan reverts.
  - apiGroups: [gateway.networking.k8s.io]
    resources: [httproutes]
    verbs: [get, list]
  # Public keys, policies and Runbooks. Read-only, so the coordinator cannot add voters or change rules.
  - apiGroups: [incidentcommander.io]
    resources: [agents, notificationpolicies, remediationpolicies, runbooks]
    verbs: [get, list]
  # Validate DiagnosisRules.
  - apiGroups: [incidentcommander.io]
    resources: [diagnosisrules]
    verbs: [list]
  # Watch Incidents; label old ones as archived and delete them later.
  - apiGroups: [incidentcommander.io]
    resources: [incidents]
    verbs: [delete, get, list, patch, watch]
  # Record agent quarantine and suspicion, Incident progress and policy validity.
  - apiGroups: [incidentcommander.io]
    resources: [agents/status, diagnosisrules/status, incidents/status, notificationpolicies/status, remediationpolicies/status, runbooks/status]
    verbs: [patch]
  # Outage cost estimates, and declared dependencies.
  - apiGroups: [incidentcommander.io]
    resources: [serviceprofiles]
    verbs: [list]
  # KEDA's triggers name a worker's queues.
  - apiGroups: [keda.sh]
    resources: [scaledobjects]
    verbs: [list]
  # Facts that a diagnosis can cite.
  - apiGroups: [networking.k8s.io]
    resources: [ingresses, networkpolicies]
    verbs: [get, list]
  # How many pods may be disrupted: needed to recompute a proposed step.
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list]
  # Facts that a diagnosis can cite.
  - apiGroups: [scheduling.k8s.io]
    resources: [priorityclasses]
    verbs: [get, list]
  # Facts that a diagnosis can cite.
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
  name: incident-commander-coordinator
  labels:
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-coordinator
subjects:
  - kind: ServiceAccount
    name: coordinator
    namespace: incident-commander
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: incident-commander-coordinator
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
rules:
  # Past attempts, which guards still need after their Incident is deleted.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [incident-commander-attempts]
    verbs: [get]
  # An Incident that timed out does not resume during an emergency stop.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [incident-commander-circuit-breaker]
    verbs: [get]
  # Summary records of finished Incidents, for monthly reports. RBAC cannot restrict a create by name; the admission policy
  # own-objects-only does.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [incident-commander-record-01, incident-commander-record-02, incident-commander-record-03, incident-commander-record-04, incident-commander-record-05, incident-commander-record-06, incident-commander-record-07, incident-commander-record-08, incident-commander-record-09, incident-commander-record-10, incident-commander-record-11, incident-commander-record-12]
    verbs: [get, patch]
  # Imported records, for similarity search if a model is configured.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [incident-commander-imported-0, incident-commander-imported-1, incident-commander-imported-2, incident-commander-imported-3]
    verbs: [get]
  # Accumulated language model costs.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [incident-commander-model-costs]
    verbs: [get, patch]
  # RBAC cannot restrict a create by name; the admission policy own-objects-only does.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  # Heartbeats of the agents.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, list]
  # Leader election.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [coordinator]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: incident-commander-coordinator
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: incident-commander-coordinator
subjects:
  - kind: ServiceAccount
    name: coordinator
    namespace: incident-commander

# Made by `make manifests` of charts/incident-commander/templates/rbac/changes.yaml: edit that one.
# Change journal: two agents watch for changes by users and controllers, and each keeps an independent journal.
# Rules are sorted by API group and resource, each with its purpose.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-changes
  labels:
    app.kubernetes.io/part-of: incident-commander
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
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-changes-viewer
  labels:
    app.kubernetes.io/part-of: incident-commander
    # Aggregated into the view role, and through it into edit and admin.
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  # A query changes nothing, and returns only content that its creator may list.
  - apiGroups: [incidentcommander.io]
    resources: [changequeries]
    verbs: [create, get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-changes
  labels:
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-changes
subjects:
  - kind: ServiceAccount
    name: agent-detection
    namespace: incident-commander
  - kind: ServiceAccount
    name: agent-verification
    namespace: incident-commander
---
# Every component that evaluates or executes a plan reads both journals.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: incident-commander-changes-reader
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
rules:
  # The journal of agent detection.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [incident-commander-changes-detection-0, incident-commander-changes-detection-1, incident-commander-changes-detection-2, incident-commander-changes-detection-3]
    verbs: [get]
  # The journal of agent verification.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [incident-commander-changes-verification-0, incident-commander-changes-verification-1, incident-commander-changes-verification-2, incident-commander-changes-verification-3]
    verbs: [get]
  # Attribute an undo to the user who requested it, rather than to the operator.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [incident-commander-attempts]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: incident-commander-changes-detection
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
rules:
  # RBAC cannot restrict a create by name; the admission policy own-objects-only does.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create]
  # Only this agent writes its journal.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [incident-commander-changes-detection-0, incident-commander-changes-detection-1, incident-commander-changes-detection-2, incident-commander-changes-detection-3]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: incident-commander-changes-verification
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
rules:
  # RBAC cannot restrict a create by name; the admission policy own-objects-only does.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create]
  # Only this agent writes its journal.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [incident-commander-changes-verification-0, incident-commander-changes-verification-1, incident-commander-changes-verification-2, incident-commander-changes-verification-3]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: incident-commander-changes-reader
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: incident-commander-changes-reader
subjects:
  - kind: ServiceAccount
    name: coordinator
    namespace: incident-commander
  - kind: ServiceAccount
    name: executor
    namespace: incident-commander
  - kind: ServiceAccount
    name: agent-detection
    namespace: incident-commander
  - kind: ServiceAccount
    name: agent-diagnosis
    namespace: incident-commander
  - kind: ServiceAccount
    name: agent-prediction
    namespace: incident-commander
  - kind: ServiceAccount
    name: agent-resolution
    namespace: incident-commander
  - kind: ServiceAccount
    name: agent-communication
    namespace: incident-commander
  - kind: ServiceAccount
    name: agent-verification
    namespace: incident-commander
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: incident-commander-changes-detection
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: incident-commander-changes-detection
subjects:
  - kind: ServiceAccount
    name: agent-detection
    namespace: incident-commander
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: incident-commander-changes-verification
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: incident-commander-changes-verification
subjects:
  - kind: ServiceAccount
    name: agent-verification
    namespace: incident-commander

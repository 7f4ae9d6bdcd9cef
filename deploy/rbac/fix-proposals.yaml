# Made by `make manifests` of charts/incident-commander/templates/rbac/fix-proposals.yaml: edit that one.
# For users, pipelines and AI assistants. The chart neither binds nor aggregates this role.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-proposer
  labels:
    app.kubernetes.io/part-of: incident-commander
rules:
  # Objects that a fix can target. No Secrets or logs.
  - apiGroups: [""]
    resources: [configmaps, limitranges, persistentvolumeclaims, pods, resourcequotas, services]
    verbs: [get, list]
  # Objects that a fix can target. No Secrets or logs.
  - apiGroups: ["apps"]
    resources: [daemonsets, deployments, replicasets, statefulsets]
    verbs: [get, list]
  # Objects that a fix can target. No Secrets or logs.
  - apiGroups: ["argoproj.io"]
    resources: [rollouts]
    verbs: [get, list]
  # Objects that a fix can target. No Secrets or logs.
  - apiGroups: ["autoscaling"]
    resources: [horizontalpodautoscalers]
    verbs: [get, list]
  # Objects that a fix can target. No Secrets or logs.
  - apiGroups: ["batch"]
    resources: [cronjobs, jobs]
    verbs: [get, list]
  # Objects that a fix can target. No Secrets or logs.
  - apiGroups: ["gateway.networking.k8s.io"]
    resources: [httproutes]
    verbs: [get, list]
  # Find a recorded change to revert.
  - apiGroups: [incidentcommander.io]
    resources: [changequeries]
    verbs: [create, get]
  # Never add patch here: it is the permission to approve, claim, snooze, close and undo.
  - apiGroups: [incidentcommander.io]
    resources: [incidents]
    verbs: [get, list, watch]
  # The admission policy fix-proposals limits patch to an author's own withdrawal.
  - apiGroups: [incidentcommander.io]
    resources: [fixproposals]
    verbs: [create, get, list, patch, watch]
  # Objects that a fix can target. No Secrets or logs.
  - apiGroups: ["networking.k8s.io"]
    resources: [ingresses, networkpolicies]
    verbs: [get, list]
  # Objects that a fix can target. No Secrets or logs.
  - apiGroups: ["policy"]
    resources: [poddisruptionbudgets]
    verbs: [get, list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-fix-proposals-coordinator
  labels:
    app.kubernetes.io/part-of: incident-commander
rules:
  # Receive FixProposals, and delete expired ones. Admission limits the verification agent's writes to previews.
  - apiGroups: [incidentcommander.io]
    resources: [fixproposals]
    verbs: [delete, get, list, watch]
  # Report the result.
  - apiGroups: [incidentcommander.io]
    resources: [fixproposals/status]
    verbs: [patch]
  # Open an Incident for a fix that has none. The admission policy ended-incidents-only limits its content.
  - apiGroups: [incidentcommander.io]
    resources: [incidents]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-fix-proposals-previews
  labels:
    app.kubernetes.io/part-of: incident-commander
rules:
  # Receive FixProposals, and delete expired ones. Admission limits the verification agent's writes to previews.
  - apiGroups: [incidentcommander.io]
    resources: [fixproposals]
    verbs: [delete, get, list, watch]
  # Report the result.
  - apiGroups: [incidentcommander.io]
    resources: [fixproposals/status]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-fix-proposals-reader
  labels:
    app.kubernetes.io/part-of: incident-commander
rules:
  # Each voter and the executor derive the plan from the FixProposal itself.
  - apiGroups: [incidentcommander.io]
    resources: [fixproposals]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-fix-proposals-coordinator
  labels:
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-fix-proposals-coordinator
subjects:
  - kind: ServiceAccount
    name: coordinator
    namespace: incident-commander
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-fix-proposals-previews
  labels:
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-fix-proposals-previews
subjects:
  - kind: ServiceAccount
    name: agent-verification
    namespace: incident-commander
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-fix-proposals-reader
  labels:
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-fix-proposals-reader
subjects:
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

# Made by `make manifests` of charts/incident-commander/templates/rbac/gateway.yaml: edit that one.
# The gateway turns alerts into Incidents. It reads just enough to find an alert's target, and writes nothing else.
# Rules are sorted by API group and resource, each with its purpose.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: gateway
  namespace: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: incident-commander-gateway
  labels:
    app.kubernetes.io/part-of: incident-commander
rules:
  # Find the consumer of a queue that is named only in a ConfigMap.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [list]
  # Look up the pod, PVC, node or Service named in an alert, and its controller.
  - apiGroups: [""]
    resources: [namespaces, nodes, persistentvolumeclaims, pods, services]
    verbs: [get]
  # Find the namespaces that agree to forward alerts.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [list]
  # Find the node, pod or Service of an alert that has only an address or a name.
  - apiGroups: [""]
    resources: [nodes, pods, services]
    verbs: [list]
  # Follow ownerReferences to the top-level controller.
  - apiGroups: [apps]
    resources: [daemonsets, deployments, replicasets, statefulsets]
    verbs: [get]
  # Find a workload by name, or by the selector of a Service or PodDisruptionBudget.
  - apiGroups: [apps]
    resources: [daemonsets, deployments, statefulsets]
    verbs: [list]
  # An Argo Rollout is a workload, and the owner of its ReplicaSets.
  - apiGroups: [argoproj.io]
    resources: [rollouts]
    verbs: [get, list]
  # Authenticate the sender's token.
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  # Check that the sender may create Incidents in the alert's namespace.
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
  # Targets of alerts about autoscaling, and the queues that their external metrics name.
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [get, list]
  # Owners of pods, and targets of alerts about jobs.
  - apiGroups: [batch]
    resources: [cronjobs, jobs]
    verbs: [get]
  # Resolve a route or public host to its backends.
  - apiGroups: [gateway.networking.k8s.io]
    resources: [httproutes]
    verbs: [list]
  # Store an alert before acknowledging it, and add repeats to the open Incident. No access to the status subresource.
  - apiGroups: [incidentcommander.io]
    resources: [incidents]
    verbs: [create, get, list, patch]
  # Find the namespace groups, within which alerts are forwarded.
  - apiGroups: [incidentcommander.io]
    resources: [remediationpolicies]
    verbs: [list]
  # A ServiceProfile can declare a queue's consumer.
  - apiGroups: [incidentcommander.io]
    resources: [serviceprofiles]
    verbs: [list]
  # KEDA's triggers name a worker's queues.
  - apiGroups: [keda.sh]
    resources: [scaledobjects]
    verbs: [list]
  # Resolve an Ingress or public host to its backends.
  - apiGroups: [networking.k8s.io]
    resources: [ingresses]
    verbs: [list]
  # Targets of alerts about drains.
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: incident-commander-gateway
  labels:
    app.kubernetes.io/part-of: incident-commander
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: incident-commander-gateway
subjects:
  - kind: ServiceAccount
    name: gateway
    namespace: incident-commander

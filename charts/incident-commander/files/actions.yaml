# RBAC permissions that each action and its undo require. For enabled actions they are granted to the executor and, for dry
# runs, to the verification agent. Add a new action here and in values.yaml; use an empty list if it writes nothing.
AbortRollout:
  - {apiGroups: [argoproj.io], resources: [rollouts/status], verbs: [patch]}
CordonNode:
  - {apiGroups: [""], resources: [nodes], verbs: [patch]}
DeleteJob:
  - {apiGroups: [batch], resources: [jobs], verbs: [create, delete, patch]}
DeletePod:
  - {apiGroups: [""], resources: [pods], verbs: [delete]}
  - {apiGroups: [apps], resources: [replicasets], verbs: [patch]}
DrainNode:
  - {apiGroups: [""], resources: [nodes], verbs: [patch]}
  - {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
Escalate: []
EvictPod:
  - {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
ExpandVolume:
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [patch]}
GitOpsProposal: []
IsolatePod:
  - {apiGroups: [""], resources: [pods], verbs: [patch]}
LimitTraffic:
  - {apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: [create, delete]}
PatchHPA:
  - {apiGroups: [autoscaling], resources: [horizontalpodautoscalers], verbs: [patch]}
PatchObject:
  - {apiGroups: [""], resources: [configmaps], verbs: [patch]}
  - {apiGroups: [""], resources: [services], verbs: [patch]}
  - {apiGroups: [apps], resources: [daemonsets, deployments, statefulsets], verbs: [patch]}
  - {apiGroups: [autoscaling], resources: [horizontalpodautoscalers], verbs: [patch]}
  - {apiGroups: [batch], resources: [cronjobs], verbs: [patch]}
  - {apiGroups: [gateway.networking.k8s.io], resources: [httproutes], verbs: [patch]}
  - {apiGroups: [networking.k8s.io], resources: [ingresses], verbs: [patch]}
RestartRollout:
  - {apiGroups: [apps], resources: [daemonsets, deployments, statefulsets], verbs: [patch]}
  - {apiGroups: [argoproj.io], resources: [rollouts], verbs: [patch]}
RevertAsApprover: []
RevertChange:  # See also templates/rbac/revert-objects.yaml.
  - {apiGroups: [""], resources: [configmaps], verbs: [patch]}
  - {apiGroups: [""], resources: [services], verbs: [patch]}
  - {apiGroups: [apps], resources: [daemonsets, deployments, statefulsets], verbs: [patch]}
  - {apiGroups: [autoscaling], resources: [horizontalpodautoscalers], verbs: [patch]}
  - {apiGroups: [batch], resources: [cronjobs], verbs: [patch]}
  - {apiGroups: [gateway.networking.k8s.io], resources: [httproutes], verbs: [patch]}
  - {apiGroups: [networking.k8s.io], resources: [ingresses], verbs: [patch]}
RollbackHelmRelease: []
RollbackRollout:
  - {apiGroups: [apps], resources: [daemonsets, deployments, statefulsets], verbs: [patch]}
RunJob:
  - {apiGroups: [batch], resources: [jobs], verbs: [create, delete]}
ScaleWorkload:
  - {apiGroups: [apps], resources: [daemonsets, deployments, statefulsets], verbs: [patch]}
SetEnv:
  - {apiGroups: [apps], resources: [daemonsets, deployments, statefulsets], verbs: [patch]}
SetField: []  # See templates/rbac/custom-resources.yaml.
SetResources:
  - {apiGroups: [""], resources: [pods/resize], verbs: [patch]}
  - {apiGroups: [apps], resources: [daemonsets, deployments, statefulsets], verbs: [patch]}
SuspendCronJob:
  - {apiGroups: [batch], resources: [cronjobs], verbs: [patch]}
SuspendJob:
  - {apiGroups: [batch], resources: [jobs], verbs: [patch]}
UncordonNode:
  - {apiGroups: [""], resources: [nodes], verbs: [patch]}

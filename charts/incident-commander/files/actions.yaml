# What each action of the catalogue asks of the API server: the executor may do this for the enabled ones (values:
# actions), and the verification agent may try it by dry-run. A new action needs an entry here and in values.yaml;
# one that writes nothing gets an empty list. What the undo needs is part of it.
CordonNode:
  - {apiGroups: [""], resources: [nodes], verbs: [patch]}
DeleteJob:
  - {apiGroups: [batch], resources: [jobs], verbs: [create, delete, patch]}
DeletePod:
  - {apiGroups: [""], resources: [pods], verbs: [delete]}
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
RestartRollout:
  - {apiGroups: [apps], resources: [daemonsets, deployments, statefulsets], verbs: [patch]}
RevertChange:
  - {apiGroups: [""], resources: [configmaps], verbs: [patch]}
  - {apiGroups: [""], resources: [services], verbs: [patch]}
  - {apiGroups: [apps], resources: [deployments, statefulsets], verbs: [patch]}
  - {apiGroups: [autoscaling], resources: [horizontalpodautoscalers], verbs: [patch]}
  - {apiGroups: [batch], resources: [cronjobs], verbs: [patch]}
RollbackRollout:
  - {apiGroups: [apps], resources: [daemonsets, deployments, statefulsets], verbs: [patch]}
RunJob:
  - {apiGroups: [batch], resources: [jobs], verbs: [create, delete]}
ScaleWorkload:
  - {apiGroups: [apps], resources: [daemonsets, deployments, statefulsets], verbs: [patch]}
SetEnv:
  - {apiGroups: [apps], resources: [daemonsets, deployments, statefulsets], verbs: [patch]}
SetResources:
  - {apiGroups: [""], resources: [pods/resize], verbs: [patch]}
  - {apiGroups: [apps], resources: [daemonsets, deployments, statefulsets], verbs: [patch]}
SuspendCronJob:
  - {apiGroups: [batch], resources: [cronjobs], verbs: [patch]}
SuspendJob:
  - {apiGroups: [batch], resources: [jobs], verbs: [patch]}
UncordonNode:
  - {apiGroups: [""], resources: [nodes], verbs: [patch]}

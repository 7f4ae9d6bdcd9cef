# The defaults, except for the cluster-wide limits: one case must not delay another.
apiVersion: incidentcommander.io/v1alpha1
kind: RemediationPolicy
metadata:
  name: prevention
  labels: {incidentcommander.io/e2e: "true"}
spec:
  mode: Auto
  prevention: Auto
  match: {namespaces: ["team-*"]}
  actions: [RestartRollout, RollbackRollout, RevertChange, SetResources, ScaleWorkload, PatchHPA, ExpandVolume, DeletePod]
  limits: {maxConcurrent: 30, maxPerHour: 200}

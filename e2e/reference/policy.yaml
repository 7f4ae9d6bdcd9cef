# Mode Auto with the default limits and verification windows, but without a grace period for releases.
apiVersion: incidentcommander.io/v1alpha1
kind: RemediationPolicy
metadata:
  name: reference
  labels: {incidentcommander.io/e2e: "true"}
spec:
  mode: Auto
  revertHarmfulEdits: true
  releaseGraceSeconds: 0
  match:
    namespaces: ["team-*"]
  actions: [RollbackRollout, RestartRollout, DeletePod, EvictPod, RevertChange, PatchHPA, SetResources, ScaleWorkload, SetEnv, DeleteJob, RunJob, SuspendJob]

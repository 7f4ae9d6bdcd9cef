apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: rollback-bad-statefulset-rollout
spec:
  description: >-
    Like rollback-bad-rollout, for a StatefulSet. The policy should also allow DeletePod, because the controller waits for a
    broken pod even during a rollback ("Forced rollback" in the Kubernetes documentation).
  match:
    causes: [ImageNotFound, ImagePullUnauthorized, BadCommand, CrashAfterRollout, ConfigMissing, ProbeMisconfigured]
    kinds: [StatefulSet]
    minConfidence: 60
  priority: 200
  preconditions: [RecentRollout, PreviousRevisionExists, EarlierRevisionServed]
  steps:
    - name: roll-back
      action: RollbackRollout
      actOn: Object
      parameters:
        toRevision: ${facts.servedRevision}
  verification:
    windowSeconds: 900
    settleSeconds: 90
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: abort-failing-canary
spec:
  description: >-
    Aborts an Argo Rollout whose new pods fail while its stable pods are healthy. The Rollout stays Degraded until the
    release is reverted or fixed.
  match:
    causes: [ImageNotFound, ImagePullUnauthorized, BadCommand, CrashAfterRollout, ConfigMissing, ProbeMisconfigured,
      AppNotAnswering, ApplicationError, MemoryLimitTooLow]
    kinds: [Rollout]
    minConfidence: 50
  priority: 240
  steps:
    - name: abort
      action: AbortRollout
      actOn: Object
  verification:
    windowSeconds: 600
    settleSeconds: 60
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

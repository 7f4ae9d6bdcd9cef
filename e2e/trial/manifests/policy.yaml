apiVersion: incidentcommander.io/v1alpha1
kind: RemediationPolicy
metadata: {name: shop}
spec:
  mode: Auto
  match: {namespaces: [shop]}
  actions: [RollbackRollout]
  detection: Watch
  # Shortened and relaxed for the trial. Start from the defaults in production.
  releaseGraceSeconds: 0
  limits: {cooldownSeconds: 0, maxPerHour: 100}
  verification: {windowSeconds: 90, settleSeconds: 15, pollSeconds: 5}

# If no policy matches, the mode is Observe and nothing is modified. If several match, the most restrictive mode wins. Start
# without policies and add them one namespace at a time.
#
# Payments: diagnose and recommend only, regardless of other policies.
apiVersion: incidentcommander.io/v1alpha1
kind: RemediationPolicy
metadata:
  name: payments-observe
spec:
  mode: Observe
  match:
    namespaces: [payments, "prod-payments-*"]
---
# Development: remediate automatically within limits, only in namespaces labelled incidentcommander.io/managed=true.
apiVersion: incidentcommander.io/v1alpha1
kind: RemediationPolicy
metadata:
  name: development-auto
spec:
  mode: Auto
  match:
    namespaces: ["dev-*"]
  limits:
    maxMemory: 2Gi
    maxCPU: "2"
---
# Production, scoped to checkout because the query measures that service: every plan needs approval and a larger quorum, and
# no changes are made at weekends or during the freeze.
apiVersion: incidentcommander.io/v1alpha1
kind: RemediationPolicy
metadata:
  name: production-approve
spec:
  mode: Approve
  match:
    namespaces: [prod-checkout]
    severities: [Critical, Warning]
  actions: [RestartRollout, RollbackRollout, ScaleWorkload, PatchHPA]
  approval:
    expiresAfterSeconds: 900 # an expired plan is not executed
  consensus: # may only be stricter than the default (4 of 6)
    minQuorum: 5
    requiredRoles: [diagnosis, verification]
  freezeWindows:
    - name: weekend
      schedule: "0 18 * * 5"
      durationMinutes: 3600
      timezone: Europe/Berlin
    - name: end-of-year
      from: "2026-12-20T00:00:00Z"
      until: "2027-01-04T00:00:00Z"
  limits:
    maxConcurrent: 1
    maxPerHour: 6
    maxPerNamespacePerHour: 3
    minHealthyPercent: 75
    maxReplicas: 30
  verification:
    windowSeconds: 900
    settleSeconds: 60
    promql:
      - name: error-ratio
        query: >-
          sum(rate(http_requests_total{namespace="prod-checkout",code=~"5.."}[5m]))
          / sum(rate(http_requests_total{namespace="prod-checkout"}[5m]))
        operator: "<"
        threshold: "0.01"
  gitOps: Propose # Argo CD or Flux would revert a patch, so only propose the change

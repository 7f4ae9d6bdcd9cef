apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: revert-edit
spec:
  description: >-
    Reverts an edit that broke a Service's selector, targetPort or port, or that set an HPA's maximum too low, using the
    last applied configuration or the change journals.
  match:
    causes: [ServiceSelectsNothing, ServiceWrongPort, HPAAtMaximum]
    kinds: [Service, HorizontalPodAutoscaler]
    minConfidence: 60
  priority: 220
  steps:
    - name: revert
      action: RevertChange
      actOn: Object
  verification:
    windowSeconds: 600
    settleSeconds: 60
    pollSeconds: 15
    workloadHealthy: true
    alertResolved: true

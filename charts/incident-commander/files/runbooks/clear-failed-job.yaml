apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: clear-failed-job
spec:
  description: >-
    Deletes a permanently failed or stuck Job and escalates, because clearing the alert does not complete the work. Only for
    Jobs that are safe to rerun, since the pod logs are lost and the client that applied the Job may recreate it.
  match:
    causes: [JobFailed]
    kinds: [Job]
    # The failure itself is certain; the remaining uncertainty is about its cause, which is escalated.
    minConfidence: 75
  priority: 100
  preconditions: [RerunAllowed]
  steps:
    - name: delete
      action: DeleteJob
      actOn: Object
    - name: hand-over
      action: Escalate
      actOn: Object
      parameters:
        message: >-
          Job ${object.name} failed (${facts.failure}) and was deleted; its work was not done. kubectl incident undo
          recreates it, suspended.
  verification:
    windowSeconds: 60
    settleSeconds: 0
    pollSeconds: 15
    workloadHealthy: false
    alertResolved: false

apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata:
  name: clear-failed-job
spec:
  description: >-
    Deletes a Job that has failed for good, or is stuck, and calls people: that the alert ends with the Job does not mean
    that its work was done. Only one that may run twice: its pods' logs go with it, which tell how far it came, and
    whoever applied it may make it anew.
  match:
    causes: [JobFailed]
    kinds: [Job]
    # That it failed for good is a fact; why, which is what the rest of the confidence is about, is for people.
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
          Job ${object.name} failed (${facts.failure}) and was deleted; its work was not done. kubectl incident undo makes it
          again, suspended.
  verification:
    windowSeconds: 60
    settleSeconds: 0
    pollSeconds: 15
    workloadHealthy: false
    alertResolved: false

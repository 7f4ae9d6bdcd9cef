# Made by `make manifests` of charts/incident-commander/templates/admission/ended-incidents-only.yaml: edit that one.
# The coordinator may archive only finished Incidents, and delete only those that are also unpinned. A faulty coordinator
# must not delete an open Incident, which holds a pending decision and the only record of what was changed.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: ended-incidents-only.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [incidentcommander.io]
        apiVersions: ["*"]
        operations: [CREATE, DELETE, UPDATE]
        resources: [incidents]
  matchConditions:
    - name: is-the-coordinator
      expression: request.userInfo.username == 'system:serviceaccount:incident-commander:coordinator'
  variables:
    - name: ended
      expression: >-
        has(oldObject.status) && has(oldObject.status.finishedAt) && has(oldObject.status.phase) &&
        oldObject.status.phase in ['Resolved', 'Escalated', 'Closed']
    - name: before
      expression: "has(oldObject.metadata.labels) ? dyn(oldObject.metadata.labels) : dyn({})"
    # Evaluated lazily and only for updates, where both object and oldObject exist.
    - name: after
      expression: "has(object.metadata.labels) ? dyn(object.metadata.labels) : dyn({})"
  validations:
    # The coordinator opens Incidents for proposed fixes. The policy decisions-of-people denies decisions in them.
    - expression: >-
        request.operation != 'CREATE' || (!has(object.metadata.finalizers) && !has(object.metadata.ownerReferences) &&
        !has(object.spec.prediction) && (!has(object.metadata.annotations) ||
        !object.metadata.annotations.exists(k, k.endsWith('-statement') || k.endsWith('-vote'))))
      reason: Forbidden
      message: the coordinator may not open an Incident with statements, votes, a prediction, finalizers or ownerReferences
    - expression: request.operation != 'DELETE' || variables.ended
      reason: Forbidden
      message: the coordinator may only delete finished Incidents
    - expression: >-
        request.operation != 'UPDATE' || (
        dyn(object).?spec == dyn(oldObject).?spec &&
        dyn(object.metadata).?annotations == dyn(oldObject.metadata).?annotations &&
        dyn(object.metadata).?finalizers == dyn(oldObject.metadata).?finalizers &&
        dyn(object.metadata).?ownerReferences == dyn(oldObject.metadata).?ownerReferences &&
        variables.after.all(k, k == 'incidentcommander.io/archived' || (k in variables.before && variables.before[k] == variables.after[k])) &&
        variables.before.all(k, k == 'incidentcommander.io/archived' || k in variables.after))
      reason: Forbidden
      message: the coordinator may only change the status and the label incidentcommander.io/archived of an Incident
    - expression: request.operation != 'UPDATE' || variables.ended || !('incidentcommander.io/archived' in variables.after)
      reason: Forbidden
      message: the coordinator may only archive finished Incidents
    - expression: >-
        request.operation != 'DELETE' || !has(oldObject.metadata.labels) || !('incidentcommander.io/keep' in oldObject.metadata.labels) ||
        oldObject.metadata.labels['incidentcommander.io/keep'] != 'true'
      reason: Forbidden
      message: an Incident with the label incidentcommander.io/keep=true may not be deleted by the coordinator
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: ended-incidents-only.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  policyName: ended-incidents-only.incidentcommander.io
  validationActions: [Deny]

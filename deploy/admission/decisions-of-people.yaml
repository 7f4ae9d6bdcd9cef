# Made by `make manifests` of charts/incident-commander/templates/admission/decisions-of-people.yaml: edit that one.
# A decision must name the authenticated user who made the request, so the executor can trust it. The operator's
# ServiceAccounts can never write decisions. Users with the `restore` verb may recreate Incidents from a lost cluster with
# their original decisions; restored Incidents are never acted on.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: decisions-of-people.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [incidentcommander.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [incidents]
  matchConditions:
    - name: is-not-restored
      expression: >-
        !(request.operation == 'CREATE' && has(object.metadata.labels) &&
        'incidentcommander.io/restored' in object.metadata.labels && authorizer.group('incidentcommander.io')
        .resource('incidents').namespace(request.namespace).check('restore').allowed())
  variables:
    - name: isOperator
      expression: >-
        request.userInfo.username in ['system:serviceaccount:incident-commander:coordinator',
        'system:serviceaccount:incident-commander:executor', 'system:serviceaccount:incident-commander:gateway',
        'system:serviceaccount:incident-commander:helm-runner',
        'system:serviceaccount:incident-commander:console'] ||
        request.userInfo.username.startsWith('system:serviceaccount:incident-commander:agent-')
    - name: feedback
      expression: dyn(object).?spec.?feedback
    - name: feedbackBefore
      expression: "request.operation == 'UPDATE' ? dyn(oldObject).?spec.?feedback : optional.none()"
    - name: approval
      expression: dyn(object).?spec.?approval
    - name: approvalBefore
      expression: "request.operation == 'UPDATE' ? dyn(oldObject).?spec.?approval : optional.none()"
    - name: undo
      expression: dyn(object).?spec.?undo
    - name: undoBefore
      expression: "request.operation == 'UPDATE' ? dyn(oldObject).?spec.?undo : optional.none()"
    - name: claim
      expression: dyn(object).?spec.?claim
    - name: claimBefore
      expression: "request.operation == 'UPDATE' ? dyn(oldObject).?spec.?claim : optional.none()"
    - name: snooze
      expression: dyn(object).?spec.?snooze
    - name: snoozeBefore
      expression: "request.operation == 'UPDATE' ? dyn(oldObject).?spec.?snooze : optional.none()"
    - name: closure
      expression: dyn(object).?spec.?closure
    - name: closureBefore
      expression: "request.operation == 'UPDATE' ? dyn(oldObject).?spec.?closure : optional.none()"
    - name: notes
      expression: dyn(object).?spec.?notes.orValue([])
    - name: notesBefore
      expression: "request.operation == 'UPDATE' ? dyn(oldObject).?spec.?notes.orValue([]) : []"
  validations:
    - expression: >-
        variables.approval == variables.approvalBefore || !variables.approval.hasValue() ||
        variables.approval.value().approver == request.userInfo.username
      reason: Forbidden
      message: spec.approval.approver must be the requesting user
      messageExpression: >-
        'spec.approval.approver must be ' + request.userInfo.username + ', the requesting user: you cannot approve for another user'
    # spec.approval holds one decision, which is also the record that the current plan was approved.
    - expression: >-
        !variables.approval.hasValue() || !variables.approvalBefore.hasValue() ||
        variables.approval.value().planDigest == variables.approvalBefore.value().planDigest ||
        variables.approvalBefore.value().planDigest != dyn(oldObject).?status.?consensus.?planDigest.orValue('')
      reason: Forbidden
      message: >-
        the decision on the current plan cannot be replaced by one on another plan;
        read the Incident again, or run kubectl incident undo
    - expression: >-
        variables.undo == variables.undoBefore || !variables.undo.hasValue() ||
        variables.undo.value().requester == request.userInfo.username
      reason: Forbidden
      message: spec.undo.requester must be the requesting user
      messageExpression: >-
        'spec.undo.requester must be ' + request.userInfo.username + ', the requesting user: you cannot request an undo for another user'
    # Feedback can be replaced but not removed, so a change to the scorecard always has an author.
    - expression: >-
        variables.feedback == variables.feedbackBefore || (!variables.isOperator && variables.feedback.hasValue() &&
        variables.feedback.value().by == request.userInfo.username)
      reason: Forbidden
      message: spec.feedback.by must be the requesting user, not the operator; feedback can be replaced but not removed
    # Only the holder may release a claim, so the audit trail shows which user let the operator resume.
    - expression: >-
        variables.claim == variables.claimBefore ||
        (variables.claim.hasValue() ? variables.claim : variables.claimBefore).value().by == request.userInfo.username
      reason: Forbidden
      message: >-
        spec.claim.by must be the requesting user, and only that user may remove it; to release another user's claim, claim
        the Incident first
      messageExpression: >-
        variables.claim.hasValue() ?
        'spec.claim.by must be ' + request.userInfo.username + ', the requesting user: you cannot claim for another user' :
        variables.claimBefore.value().by + ' holds the claim, not ' + request.userInfo.username +
        ': to release it, claim the Incident first'
    - expression: >-
        variables.snooze == variables.snoozeBefore || !variables.snooze.hasValue() ||
        variables.snooze.value().by == request.userInfo.username
      reason: Forbidden
      message: spec.snooze.by must be the requesting user
      messageExpression: >-
        'spec.snooze.by must be ' + request.userInfo.username + ', the requesting user: you cannot snooze for another user'
    - expression: >-
        variables.closure == variables.closureBefore || !variables.closure.hasValue() ||
        variables.closure.value().by == request.userInfo.username
      reason: Forbidden
      message: spec.closure.by must be the requesting user
    - expression: >-
        variables.notes.filter(n, n.by != request.userInfo.username) ==
        variables.notesBefore.filter(n, n.by != request.userInfo.username)
      reason: Forbidden
      message: in spec.notes, you may add, change or remove only notes whose by is the requesting user
    - expression: >-
        !variables.isOperator || (variables.approval == variables.approvalBefore && variables.undo == variables.undoBefore &&
        variables.claim == variables.claimBefore && variables.snooze == variables.snoozeBefore &&
        variables.closure == variables.closureBefore && variables.notes == variables.notesBefore)
      reason: Forbidden
      message: >-
        spec.approval, undo, claim, snooze, closure and notes are user decisions;
        the operator's own ServiceAccounts may not write them
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: decisions-of-people.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  policyName: decisions-of-people.incidentcommander.io
  validationActions: [Deny]

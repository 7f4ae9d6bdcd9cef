# Some plans need an approver who could make their writes directly. The approval lists those writes, and this policy checks
# each one against the requesting user and their groups. The executor requires that the list covers the certified plan.
# A request to undo such a plan lists the opposite writes, and is checked in the same way.
# A new Incident needs no check: a plan's digest covers the Incident's UID, which is unknown before its creation.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: approver-permissions.incidentcommander.io
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [incidentcommander.io]
        apiVersions: ["*"]
        operations: [UPDATE]
        resources: [incidents]
  matchConditions:
    - name: is-new-decision
      expression: >-
        dyn(object).?spec.?approval != dyn(oldObject).?spec.?approval || dyn(object).?spec.?undo != dyn(oldObject).?spec.?undo
  variables:
    - name: approves
      expression: >-
        dyn(object).?spec.?approval.?decision.orValue('') == 'Approve' &&
        dyn(object).?spec.?approval != dyn(oldObject).?spec.?approval
    - name: undoes
      expression: dyn(object).?spec.?undo.hasValue() && dyn(object).?spec.?undo != dyn(oldObject).?spec.?undo
    - name: listed
      expression: >-
        (variables.approves ? dyn(object).spec.approval.?permissions.orValue([]) : []) +
        (variables.undoes ? dyn(object).spec.undo.?permissions.orValue([]) : [])
  validations:
    {{- if (.Values.mcp).enabled }}
    - expression: >-
        !variables.approves || !dyn(oldObject).?status.?plan.?fixProposal.?submittedBy.hasValue() ||
        dyn(oldObject).status.plan.fixProposal.author != request.userInfo.username
      reason: Forbidden
      message: you proposed this fix through the MCP server, so another user must approve it
    {{- end }}
    # These two only report an incomplete list early. The executor checks the lists itself.
    - expression: >-
        !variables.approves || dyn(oldObject).?status.?approval.?permissions.orValue([]).all(p, p in variables.listed)
      reason: Forbidden
      message: >-
        this plan needs an approver who could make its writes: approve with an up-to-date kubectl incident, or copy
        status.approval.permissions to spec.approval.permissions
    - expression: >-
        !variables.undoes || dyn(oldObject).?status.?execution.?attempts.orValue([]).all(a,
        a.planDigest != dyn(object).spec.undo.planDigest ||
        a.?steps.orValue([]).all(s, !has(s.undoPermission) || s.undoPermission in variables.listed))
      reason: Forbidden
      message: >-
        this undo needs a user who could make its writes: use an up-to-date kubectl incident, or copy each step's
        undoPermission from status.execution.attempts to spec.undo.permissions
    # spec.undo is immutable, so an early request without the permissions would block a valid one.
    - expression: >-
        !variables.undoes || dyn(oldObject).?status.?plan.?digest.orValue('') != dyn(object).spec.undo.planDigest ||
        !dyn(oldObject).status.plan.steps.exists(s, s.?parameters.?versions.hasValue()) ||
        dyn(oldObject).status.?execution.?attempts.orValue([]).exists(a,
        a.planDigest == dyn(object).spec.undo.planDigest && size(a.?steps.orValue([])) > 0)
      reason: Forbidden
      message: this restore has not started, so there is nothing to undo; reject the plan, or request the undo later
    # The API server's cost limits allow two authorization checks in an expression, and 28 in a policy.
    {{- $max := 28 }}
    - expression: size(variables.listed) <= {{ $max }}
      reason: Forbidden
      message: a decision can list at most {{ $max }} permissions
    {{- range untilStep 0 $max 2 }}
    - expression: >-
        [{{ . }}, {{ add1 . }}].filter(i, i < size(variables.listed)).map(i, variables.listed[i]).all(p,
        authorizer.group(p.?group.orValue('')).resource(p.resource).namespace(p[?'namespace'].orValue(''))
        .name(p.?name.orValue('')).check(p.verb).allowed())
      reason: Forbidden
      message: you lack a permission that this decision lists; ask an approver who could make these writes directly
    {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: approver-permissions.incidentcommander.io
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
spec:
  policyName: approver-permissions.incidentcommander.io
  validationActions: [Deny]

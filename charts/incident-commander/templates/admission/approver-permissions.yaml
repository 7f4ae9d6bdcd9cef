# Some plans need an approver who could make their writes directly. The approval lists those writes, and this policy checks
# each one against the requesting user and their groups. The executor requires that the list covers the certified plan.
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
    - name: is-new-approval
      expression: >-
        dyn(object).?spec.?approval.?decision.orValue('') == 'Approve' &&
        dyn(object).?spec.?approval != dyn(oldObject).?spec.?approval
  variables:
    - name: listed
      expression: dyn(object).spec.approval.?permissions.orValue([])
  validations:
    # This only reports an incomplete list early. The executor does not rely on the status.
    - expression: dyn(oldObject).?status.?approval.?permissions.orValue([]).all(p, p in variables.listed)
      reason: Forbidden
      message: >-
        this plan needs an approver who could make its writes: approve with an up-to-date kubectl incident, or copy
        status.approval.permissions to spec.approval.permissions
    # The API server's cost limits allow two authorization checks in an expression, and 28 in a policy.
    {{- $max := 28 }}
    - expression: size(variables.listed) <= {{ $max }}
      reason: Forbidden
      message: spec.approval.permissions can have at most {{ $max }} entries
    {{- range untilStep 0 $max 2 }}
    - expression: >-
        [{{ . }}, {{ add1 . }}].filter(i, i < size(variables.listed)).map(i, variables.listed[i]).all(p,
        authorizer.group(p.?group.orValue('')).resource(p.resource).namespace(p[?'namespace'].orValue(''))
        .name(p.?name.orValue('')).check(p.verb).allowed())
      reason: Forbidden
      message: you lack a permission in spec.approval.permissions; ask an approver who could make these writes directly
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

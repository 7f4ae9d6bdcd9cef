# Made by `make manifests` of charts/incident-commander/templates/admission/fix-proposals.yaml: edit that one.
# A FixProposal names its real author, targets only objects that the author may read, and never changes. The policy is
# installed even while the feature is off, so that no unchecked FixProposal is waiting when it is turned on.
# Only the MCP server may name another author. It reviews that author's permissions itself, and marks the FixProposal
# with spec.submittedBy, so that the fix always needs approval.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fix-proposals.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [incidentcommander.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [fixproposals, fixproposals/status]
  validations:
    - expression: request.operation != 'CREATE'
      reason: Forbidden
      message: proposed fixes are turned off; ask an administrator to set fixProposals.enabled=true in the chart's values
    # An owner would let the garbage collector delete the FixProposal, and a finalizer would block its clean-up.
    - expression: >-
        !has(object.metadata.ownerReferences) && (!has(object.metadata.finalizers) || request.operation == 'UPDATE' &&
        dyn(object.metadata).?finalizers == dyn(oldObject.metadata).?finalizers)
      reason: Forbidden
      message: a FixProposal may have no finalizers and no ownerReferences
    - expression: >-
        request.operation == 'CREATE' || [dyn(object.spec), dyn(oldObject.spec)].all(spec, spec.all(k, k == 'withdrawn' ||
        k in dyn(object.spec) && k in dyn(oldObject.spec) && dyn(object.spec)[k] == dyn(oldObject.spec)[k]))
      reason: Forbidden
      message: a submitted FixProposal cannot be changed; set spec.withdrawn, and create another one
    - expression: request.operation == 'CREATE' || object.spec.?withdrawn.orValue(false) || !oldObject.spec.?withdrawn.orValue(false)
      reason: Forbidden
      message: spec.withdrawn cannot be unset; create another FixProposal
    - expression: >-
        request.operation == 'CREATE' || request.userInfo.username == oldObject.spec.author ||
        request.userInfo.username == dyn(oldObject.spec).?submittedBy.orValue('') || (
        object.spec.?withdrawn.orValue(false) == oldObject.spec.?withdrawn.orValue(false) &&
        dyn(object.metadata).?labels == dyn(oldObject.metadata).?labels &&
        dyn(object.metadata).?annotations == dyn(oldObject.metadata).?annotations)
      reason: Forbidden
      message: only its author may withdraw, label or annotate a FixProposal; an approver can run kubectl incident reject or undo
    - expression: >-
        request.?subResource.orValue('') != 'status' ||
        request.userInfo.username == 'system:serviceaccount:incident-commander:' + (has(object.spec.previewKey) ? 'agent-verification' : 'coordinator')
      reason: Forbidden
      message: the status of a FixProposal is written by the coordinator, and that of a preview by the verification agent
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fix-proposals.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  policyName: fix-proposals.incidentcommander.io
  validationActions: [Deny]

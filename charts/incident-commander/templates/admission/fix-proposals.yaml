# A FixProposal names its real author, targets only objects that the author may read, and never changes. The policy is
# installed under the preset observe too, so that no unchecked FixProposal is waiting when the preset changes.
# Only the MCP server may name another author. It reviews that author's permissions itself, and marks the FixProposal
# with spec.submittedBy, so that the fix always needs approval.
{{- $account := printf "system:serviceaccount:%s" .Release.Namespace }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fix-proposals.incidentcommander.io
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [incidentcommander.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [fixproposals, fixproposals/status]
  {{- if include "incident-commander.canWrite" $ }}
  variables:
    - name: resources
      expression: >-
        {
        {{- range $group, $kinds := .Files.Get "files/fix-targets.yaml" | fromYaml }}
        {{- range $kind, $resource := $kinds }}
        '{{ $kind }}': ['{{ $group }}', '{{ $resource }}'],
        {{- end }}
        {{- end }}
        }
  {{- end }}
  validations:
    {{- if include "incident-commander.canWrite" $ }}
    {{- $isServer := (.Values.mcp).enabled | default false | ternary (printf "request.userInfo.username == '%s:mcp'" $account) "false" }}
    - expression: >-
        request.operation != 'CREATE' ||
        ({{ $isServer }} ? dyn(object.spec).?submittedBy.orValue('') == request.userInfo.username : !has(dyn(object.spec).submittedBy))
      reason: Forbidden
      message: spec.submittedBy is set by the MCP server only, and always to its own user name
    - expression: request.operation != 'CREATE' || object.spec.author == request.userInfo.username || {{ $isServer }}
      reason: Forbidden
      message: spec.author must be the requesting user
      messageExpression: >-
        'spec.author must be ' + request.userInfo.username + ', the requesting user: you cannot propose a fix for another user'
    - expression: >-
        request.operation != 'CREATE' || !object.spec.author.matches(
        '^{{ $account }}:(agent-.*|all-in-one|console|coordinator|detector|executor|gateway|helm-runner|{{ if not (.Values.investigator).proposeFixes }}investigator|{{ end }}{{ if (.Values.mcp).enabled }}mcp|{{ end }}renderer|scanner|setup)$')
      reason: Forbidden
      message: the operator's own ServiceAccounts may not propose fixes
    # A preview and a status name the Incident and the affected workloads, which only the Incident's readers may learn.
    - expression: >-
        request.operation != 'CREATE' ||
        authorizer.group('incidentcommander.io').resource('incidents').namespace(request.namespace).check('get').allowed()
      reason: Forbidden
      message: you need permission to get Incidents in this namespace; ClusterRole incident-proposer includes it
    # One expression per step, because the API server's cost limit allows only two authorization checks in each.
    # Other kinds need no permission in a revert, whose plan has only the change's ID, or in SetField, which the
    # resource's owner must offer to proposals.
    {{- range until 12 }}
    {{- $step := printf "object.spec.steps[%d]" . }}
    {{- $target := printf "%s.target" $step }}
    - expression: >-
        request.operation != 'CREATE' || size(object.spec.steps) <= {{ . }} ||
        (!({{ $target }}.kind in variables.resources) &&
        (has({{ $step }}.revert) || has({{ $step }}.action) && {{ $step }}.action == 'SetField')) ||
        [variables.resources[?{{ $target }}.kind].orValue(['*', '*'])].all(r,
        authorizer.group(r[0]).resource(r[1]).namespace(request.namespace).name({{ $target }}.name).check('get').allowed())
      reason: Forbidden
      message: you need permission to get the target of step {{ add1 . }}
      messageExpression: >-
        'step {{ add1 . }}: ' + ({{ $target }}.kind in variables.resources ?
        'you need permission to get ' + {{ $target }}.kind + '/' + {{ $target }}.name :
        'a patch or an action needs a supported kind, such as Deployment; for ' + {{ $target }}.kind +
        ', revert a recorded change instead, or have permission to get all resources') + ' in namespace ' + request.namespace
    {{- end }}
    {{- else }}
    - expression: request.operation != 'CREATE'
      reason: Forbidden
      message: proposed fixes are off; ask an administrator to set the chart's preset to approve or auto
    {{- end }}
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
        request.userInfo.username == '{{ $account }}:' + (has(object.spec.previewKey) ? 'agent-verification' : 'coordinator')
      reason: Forbidden
      message: the status of a FixProposal is written by the coordinator, and that of a preview by the verification agent
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fix-proposals.incidentcommander.io
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
spec:
  policyName: fix-proposals.incidentcommander.io
  validationActions: [Deny]

# A ChangeQuery names its real creator and never changes, and each journal's agent writes only its own response. A user
# therefore cannot borrow permissions, and neither a user nor one agent can forge a version that both journals confirm.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: change-queries.incidentcommander.io
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [incidentcommander.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [changequeries, changequeries/status]
  validations:
    - expression: >-
        {{- if (.Values.mcp).enabled }}
        {{- /* The MCP server names the caller that it authenticated. It may read the whole journals itself. */}}
        request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:mcp' ||
        {{- end }}
        request.operation != 'CREATE' || (
        object.spec.requester.username == request.userInfo.username &&
        object.spec.requester.?uid.orValue('') == request.userInfo.?uid.orValue('') &&
        object.spec.requester.?groups.orValue([]).all(g, g in request.userInfo.groups) &&
        object.spec.requester.?extra.orValue({}) == request.userInfo.?extra.orValue({}))
      reason: Forbidden
      message: spec.requester must be your own identity, as `kubectl auth whoami` shows it
    - expression: request.operation != 'CREATE' || (!has(object.metadata.finalizers) && !has(object.metadata.ownerReferences))
      reason: Forbidden
      message: a ChangeQuery may have no finalizers and no ownerReferences
    - expression: request.operation == 'CREATE' || object.spec == oldObject.spec
      reason: Forbidden
      message: the spec of a ChangeQuery cannot be changed; create another one
    {{- range $role := splitList " " (include "incident-commander.journals" .) }}
    - expression: >-
        request.operation == 'CREATE' || object.?status.?{{ $role }} == oldObject.?status.?{{ $role }} ||
        request.userInfo.username == 'system:serviceaccount:{{ $.Release.Namespace }}:agent-{{ $role }}'
      reason: Forbidden
      message: only the {{ $role }} agent may write status.{{ $role }}
    {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: change-queries.incidentcommander.io
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
spec:
  policyName: change-queries.incidentcommander.io
  validationActions: [Deny]

# Agents may write only their two Incident annotations, their Lease and their change journal (own-objects-only). The
# verification agent may dry-run a plan. Every other write is denied, even if RBAC grants it by mistake.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: agents-dry-run-only.incidentcommander.io
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: ["*"]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE, CONNECT]
        resources: ["*/*"]
  matchConditions:
    - name: is-an-agent
      expression: request.userInfo.username.startsWith('system:serviceaccount:{{ .Release.Namespace }}:agent-')
    - name: is-not-how-agents-speak
      expression: >-
        !((request.resource.group == 'incidentcommander.io' && request.resource.resource == 'incidents') ||
        (request.resource.group == 'coordination.k8s.io' && request.resource.resource == 'leases'))
    - name: is-no-journal-of-changes
      expression: >-
        !(request.resource.group == '' && request.resource.resource == 'configmaps' &&
        request.namespace == '{{ .Release.Namespace }}' && request.name.startsWith('incident-commander-changes-'))
    # The policy change-queries covers responses.
    - name: is-no-change-query
      expression: >-
        !(request.resource.group == 'incidentcommander.io' && request.resource.resource == 'changequeries' &&
        request.operation in ['UPDATE', 'DELETE'])
    {{- if include "incident-commander.canWrite" $ }}
    # The policy fix-proposals covers responses.
    - name: is-no-fix-preview
      expression: >-
        !(request.resource.group == 'incidentcommander.io' && request.resource.resource == 'fixproposals' &&
        request.operation in ['UPDATE', 'DELETE'] && has(oldObject.spec.previewKey))
    {{- end }}
    - name: is-not-a-review
      expression: "!(request.resource.group in ['authentication.k8s.io', 'authorization.k8s.io'])"
  validations:
    - expression: has(request.dryRun) && request.dryRun
      reason: Forbidden
      message: an agent may only request a server-side dry-run (dryRun=All); changes are made by the executor, with a certificate
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: agents-dry-run-only.incidentcommander.io
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
spec:
  policyName: agents-dry-run-only.incidentcommander.io
  validationActions: [Deny]

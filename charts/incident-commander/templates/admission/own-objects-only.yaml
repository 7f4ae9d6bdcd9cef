# RBAC cannot restrict create by name. This policy limits each component to the Lease named after its ServiceAccount, and to
# its own ConfigMaps: circuit breaker and past attempts (executor), Incident records and language model costs (coordinator),
# change journal (agents).
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: own-objects-only.incidentcommander.io
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [coordination.k8s.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE]
        resources: [leases]
      - apiGroups: [""]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE]
        resources: [configmaps]
  matchConditions:
    - name: is-of-the-operator
      expression: >-
        {{- include "incident-commander.isOperator" . | nindent 8 }}
  variables:
    - name: account
      expression: request.userInfo.username.replace('system:serviceaccount:{{ .Release.Namespace }}:', '')
    - name: name
      expression: "request.operation == 'DELETE' ? oldObject.metadata.name : object.metadata.name"
  validations:
    - expression: >-
        request.resource.resource != 'leases' ||
        (request.namespace == '{{ .Release.Namespace }}' && variables.name == variables.account)
      reason: Forbidden
      message: each component may only write its own Lease in namespace {{ .Release.Namespace }}
      messageExpression: >-
        variables.account + ' may write one Lease only: {{ .Release.Namespace }}/' + variables.account
    - expression: >-
        request.resource.resource != 'configmaps' ||
        {{- if (.Values.investigator).enabled }}
        (variables.account == 'console' && request.operation != 'DELETE' &&
        request.namespace == '{{ .Release.Namespace }}' && variables.name == 'incident-commander-model-costs') ||
        {{- end }}
        {{- if (.Values.actions).RevertChange }}
        ({{ if not (include "incident-commander.revertsObjects" $) }}request.operation == 'UPDATE' && {{ end }}request.namespace != '{{ .Release.Namespace }}' &&
        (variables.account == 'executor' ||
        (variables.account == 'agent-verification' && has(request.dryRun) && request.dryRun))) ||
        {{- end }} (request.operation != 'DELETE' &&
        request.namespace == '{{ .Release.Namespace }}' && (variables.account == 'executor' ?
        variables.name in ['incident-commander-circuit-breaker', 'incident-commander-attempts'] :
        variables.account == 'coordinator' ?
        variables.name == 'incident-commander-model-costs' || variables.name.startsWith('incident-commander-record-') :
        (variables.account.startsWith('agent-') &&
        variables.name.startsWith('incident-commander-changes-' + variables.account.replace('agent-', '') + '-'))))
      reason: Forbidden
      message: >-
        each component may only write its own ConfigMaps in {{ .Release.Namespace }}: incident-commander-circuit-breaker and
        incident-commander-attempts (executor), Incident records and language model costs (coordinator), its own change
        journal (agent), none (gateway, console)
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: own-objects-only.incidentcommander.io
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
spec:
  policyName: own-objects-only.incidentcommander.io
  validationActions: [Deny]

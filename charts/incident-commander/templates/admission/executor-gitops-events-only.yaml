{{- if (.Values.gitOps).repositories }}
# Agents vote on Events, but ignore the operator's own. The executor must not be able to add or alter any others.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: executor-gitops-events-only.incidentcommander.io
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [events]
  matchConditions:
    - name: is-the-executor
      expression: request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:executor'
  validations:
    - expression: >-
        object.reason == 'GitOpsChecked' && object.type == 'Normal' && object.source.component == 'incident-commander' &&
        object.reportingComponent == 'incident-commander' && (oldObject == null || oldObject.reason == object.reason)
      reason: Forbidden
      message: the executor may write only its own GitOpsChecked Events
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: executor-gitops-events-only.incidentcommander.io
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
spec:
  policyName: executor-gitops-events-only.incidentcommander.io
  validationActions: [Deny]
{{- end }}

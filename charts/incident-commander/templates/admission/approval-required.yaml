{{- if eq (toString .Values.preset) "approve" }}
# Under the preset approve, no policy may apply a fix without approval. The setup hook checks the policies that already exist.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: approval-required.incidentcommander.io
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [incidentcommander.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [remediationpolicies]
  validations:
    - expression: dyn(object).?spec.?mode.orValue('') != 'Auto'
      reason: Forbidden
      message: >-
        the chart's preset is approve, which allows no policy in mode Auto: set spec.mode to Approve, or upgrade the chart
        with preset=auto first
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: approval-required.incidentcommander.io
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
spec:
  policyName: approval-required.incidentcommander.io
  validationActions: [Deny]
{{- end }}

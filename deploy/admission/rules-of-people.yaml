# Made by `make manifests` of charts/incident-commander/templates/admission/rules-of-people.yaml: edit that one.
# Only users may write the resources that govern the operator: Agents and their keys, policies and Runbooks. The coordinator
# cannot add voters and the executor cannot change its rules, even if RBAC grants that by mistake.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: rules-of-people.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [incidentcommander.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE]
        resources:
          [agents, agents/*, diagnosisrules, diagnosisrules/*, notificationpolicies, notificationpolicies/*, remediationpolicies, remediationpolicies/*, runbooks, runbooks/*]
  matchConditions:
    - name: is-of-the-operator
      expression: >-
        request.userInfo.username in ['system:serviceaccount:incident-commander:coordinator',
        'system:serviceaccount:incident-commander:executor', 'system:serviceaccount:incident-commander:gateway',
        'system:serviceaccount:incident-commander:helm-runner',
        'system:serviceaccount:incident-commander:console'] ||
        request.userInfo.username.startsWith('system:serviceaccount:incident-commander:agent-')
  validations:
    - expression: >-
        has(request.subResource) && request.subResource == 'status' &&
        request.userInfo.username == 'system:serviceaccount:incident-commander:coordinator'
      reason: Forbidden
      message: >-
        the operator's ServiceAccounts may not write Agents, policies or Runbooks, except that the coordinator may write
        their status
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: rules-of-people.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  policyName: rules-of-people.incidentcommander.io
  validationActions: [Deny]

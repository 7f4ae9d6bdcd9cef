# Made by `make manifests` of charts/incident-commander/templates/admission/own-objects-only.yaml: edit that one.
# RBAC cannot restrict create by name. This policy limits each component to the Lease named after its ServiceAccount, and to
# its own ConfigMaps: circuit breaker and past attempts (executor), Incident records and language model costs (coordinator),
# change journal (agents).
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: own-objects-only.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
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
        request.userInfo.username in ['system:serviceaccount:incident-commander:coordinator',
        'system:serviceaccount:incident-commander:executor', 'system:serviceaccount:incident-commander:gateway',
        'system:serviceaccount:incident-commander:helm-runner',
        'system:serviceaccount:incident-commander:console'] ||
        request.userInfo.username.startsWith('system:serviceaccount:incident-commander:agent-')
  variables:
    - name: account
      expression: request.userInfo.username.replace('system:serviceaccount:incident-commander:', '')
    - name: name
      expression: "request.operation == 'DELETE' ? oldObject.metadata.name : object.metadata.name"
  validations:
    - expression: >-
        request.resource.resource != 'leases' ||
        (request.namespace == 'incident-commander' && variables.name == variables.account)
      reason: Forbidden
      message: each component may only write its own Lease in namespace incident-commander
      messageExpression: >-
        variables.account + ' may write one Lease only: incident-commander/' + variables.account
    - expression: >-
        request.resource.resource != 'configmaps' ||
        (request.namespace != 'incident-commander' &&
        (variables.account == 'executor' ||
        (variables.account == 'agent-verification' && has(request.dryRun) && request.dryRun))) || (request.operation != 'DELETE' &&
        request.namespace == 'incident-commander' && (variables.account == 'executor' ?
        variables.name in ['incident-commander-circuit-breaker', 'incident-commander-attempts'] :
        variables.account == 'coordinator' ?
        variables.name == 'incident-commander-model-costs' || variables.name.startsWith('incident-commander-record-') :
        (variables.account.startsWith('agent-') &&
        variables.name.startsWith('incident-commander-changes-' + variables.account.replace('agent-', '') + '-'))))
      reason: Forbidden
      message: >-
        each component may only write its own ConfigMaps in incident-commander: incident-commander-circuit-breaker and
        incident-commander-attempts (executor), Incident records and language model costs (coordinator), its own change
        journal (agent), none (gateway, console)
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: own-objects-only.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  policyName: own-objects-only.incidentcommander.io
  validationActions: [Deny]

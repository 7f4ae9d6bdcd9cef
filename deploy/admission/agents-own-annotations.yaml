# Made by `make manifests` of charts/incident-commander/templates/admission/agents-own-annotations.yaml: edit that one.
# An agent may change only its own statement and vote annotations on an Incident. The agent's name is its ServiceAccount
# name without the "agent-" prefix. The Helm runner may likewise change only its report.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: agents-own-annotations.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [incidentcommander.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE]
        resources: [incidents]
  matchConditions:
    - name: is-an-agent
      expression: >-
        request.userInfo.username.startsWith('system:serviceaccount:incident-commander:agent-') ||
        request.userInfo.username == 'system:serviceaccount:incident-commander:helm-runner'
  variables:
    - name: agent
      expression: request.userInfo.username.replace('system:serviceaccount:incident-commander:agent-', '')
    - name: own
      expression: >-
        request.userInfo.username.endsWith(':helm-runner') ? ['incidentcommander.io/helm-rollback'] :
        ['incidentcommander.io/' + variables.agent + '-statement', 'incidentcommander.io/' + variables.agent + '-vote']
    # Evaluated lazily and only for updates, where both object and oldObject exist.
    - name: before
      expression: "has(oldObject.metadata.annotations) ? dyn(oldObject.metadata.annotations) : dyn({})"
    - name: after
      expression: "has(object.metadata.annotations) ? dyn(object.metadata.annotations) : dyn({})"
  validations:
    - expression: request.operation == 'UPDATE'
      reason: Forbidden
      message: an agent may not create or delete an Incident; it may only write its own two annotations
    - expression: request.operation != 'UPDATE' || dyn(object).?spec == dyn(oldObject).?spec
      reason: Forbidden
      message: an agent may not change the spec of an Incident; it may only write its own two annotations
    - expression: >-
        request.operation != 'UPDATE' || (
        dyn(object.metadata).?labels == dyn(oldObject.metadata).?labels &&
        dyn(object.metadata).?finalizers == dyn(oldObject.metadata).?finalizers &&
        dyn(object.metadata).?ownerReferences == dyn(oldObject.metadata).?ownerReferences)
      reason: Forbidden
      message: an agent may not change labels, finalizers or ownerReferences of an Incident; it may only write its own two annotations
    - expression: >-
        request.operation != 'UPDATE' || (
        variables.after.all(k, k in variables.own || (k in variables.before && variables.before[k] == variables.after[k])) &&
        variables.before.all(k, k in variables.own || k in variables.after))
      reason: Forbidden
      message: an agent may write its own two annotations only, NAME-statement and NAME-vote
      messageExpression: >-
        'agent ' + variables.agent + ' may write its own two annotations only, ' + variables.own.join(' and ')
    # Annotations share a 256 KiB limit per object, so one agent must not use up the space that the others need.
    - expression: >-
        request.operation != 'UPDATE' ||
        variables.own.map(k, k in variables.after ? size(variables.after[k]) : 0).sum() <= 65536
      message: an agent's statement and vote may not be longer than 65536 characters together; cite less evidence
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: agents-own-annotations.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  policyName: agents-own-annotations.incidentcommander.io
  validationActions: [Deny]

# Made by `make manifests` of charts/incident-commander/templates/admission/gateway-spec-only.yaml: edit that one.
# The gateway accepts external traffic and stores alerts in the Incident spec. It must not forge agent statements or votes,
# or tie an Incident's lifecycle to another object.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gateway-spec-only.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [incidentcommander.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [incidents]
  matchConditions:
    - name: is-the-gateway
      expression: request.userInfo.username == 'system:serviceaccount:incident-commander:gateway'
  variables:
    - name: before
      expression: >-
        request.operation == 'UPDATE' && has(oldObject.metadata.annotations) ? dyn(oldObject.metadata.annotations) : dyn({})
    - name: after
      expression: "has(object.metadata.annotations) ? dyn(object.metadata.annotations) : dyn({})"
    - name: changed
      expression: >-
        variables.after.map(k, k).filter(k, !(k in variables.before) || variables.before[k] != variables.after[k]) +
        variables.before.map(k, k).filter(k, !(k in variables.after))
  validations:
    - expression: >-
        !variables.changed.exists(k, k.startsWith('incidentcommander.io/') && (k.endsWith('-statement') || k.endsWith('-vote')))
      reason: Forbidden
      message: statements and votes are written by the agents only; the gateway may not change them
    - expression: >-
        request.operation == 'CREATE' ? !has(object.metadata.finalizers) && !has(object.metadata.ownerReferences) :
        dyn(object.metadata).?finalizers == dyn(oldObject.metadata).?finalizers &&
        dyn(object.metadata).?ownerReferences == dyn(oldObject.metadata).?ownerReferences
      reason: Forbidden
      message: the gateway may not write finalizers or ownerReferences of an Incident
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gateway-spec-only.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  policyName: gateway-spec-only.incidentcommander.io
  validationActions: [Deny]

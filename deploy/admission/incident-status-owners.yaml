# Made by `make manifests` of charts/incident-commander/templates/admission/incident-status-owners.yaml: edit that one.
# Only the executor writes status.execution, and only the coordinator writes the rest of the status. A faulty coordinator
# therefore cannot fake an execution, nor a faulty executor a quorum. Users with the `restore` verb may set the status of a
# restored Incident once; restored Incidents are never acted on.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: incident-status-owners.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [incidentcommander.io]
        apiVersions: ["*"]
        operations: [UPDATE]
        resources: [incidents/status]
  variables:
    - name: isCoordinator
      expression: request.userInfo.username == 'system:serviceaccount:incident-commander:coordinator'
    - name: isExecutor
      expression: request.userInfo.username == 'system:serviceaccount:incident-commander:executor'
    - name: before
      expression: "has(oldObject.status) ? dyn(oldObject.status) : dyn({})"
    - name: after
      expression: "has(object.status) ? dyn(object.status) : dyn({})"
    - name: isRestored
      expression: >-
        has(oldObject.metadata.labels) && 'incidentcommander.io/restored' in oldObject.metadata.labels &&
        (!('phase' in variables.before) || variables.before.phase == 'Pending') && authorizer.group('incidentcommander.io').resource('incidents')
        .namespace(request.namespace).check('restore').allowed()
  validations:
    - expression: variables.isCoordinator || variables.isExecutor || variables.isRestored
      reason: Forbidden
      message: >-
        status of an Incident is written by the coordinator, and status.execution by the executor; user decisions go in spec
        (kubectl incident approve, reject, undo)
    - expression: "!variables.isCoordinator || variables.before.?execution == variables.after.?execution"
      reason: Forbidden
      message: the coordinator may not write status.execution; only the executor does
    - expression: >-
        !variables.isExecutor || (
        variables.after.all(k, k == 'execution' || (k in variables.before && variables.before[k] == variables.after[k])) &&
        variables.before.all(k, k == 'execution' || k in variables.after))
      reason: Forbidden
      message: the executor may write status.execution only; the rest of status is the coordinator's
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: incident-status-owners.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  policyName: incident-status-owners.incidentcommander.io
  validationActions: [Deny]

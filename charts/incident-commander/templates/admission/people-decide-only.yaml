# Decisions (approve, reject, undo, claim, snooze) are patches, and RBAC cannot restrict fields. Users with patch but not
# update permission (ClusterRole incident-approver) may change only the decision fields: deleting a vote would stall a
# round, and editing an alert would mislead the agents. Users with create but not update permission (incident-reporter, used
# by Alertmanager) may only report a problem and its target. Users with update permission are not restricted here, and the
# operator's ServiceAccounts have separate policies, except for the console, which is not exempt.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: people-decide-only.incidentcommander.io
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [incidentcommander.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [incidents]
  matchConditions:
    - name: is-not-of-the-operator
      expression: >-
        !(request.userInfo.username in ['system:serviceaccount:{{ .Release.Namespace }}:coordinator',
        'system:serviceaccount:{{ .Release.Namespace }}:executor', 'system:serviceaccount:{{ .Release.Namespace }}:gateway',
        'system:serviceaccount:{{ .Release.Namespace }}:helm-runner'] ||
        request.userInfo.username.startsWith('system:serviceaccount:{{ .Release.Namespace }}:agent-'))
    - name: may-not-update-incidents
      expression: >-
        !authorizer.group('incidentcommander.io').resource('incidents').namespace(request.namespace)
        .name(request.name).check('update').allowed()
  variables:
    - name: before
      expression: "has(oldObject.spec) ? dyn(oldObject.spec) : dyn({})"
    - name: after
      expression: "has(object.spec) ? dyn(object.spec) : dyn({})"
    - name: changed
      expression: >-
        (variables.after.map(k, k).filter(k, !(k in variables.before) || variables.before[k] != variables.after[k]) +
        variables.before.map(k, k).filter(k, !(k in variables.after))).filter(k, !(k in ['approval', 'claim', 'closure', 'notes', 'feedback', 'snooze', 'undo']))
    - name: metaBefore
      expression: dyn(oldObject.metadata)
    - name: metaAfter
      expression: dyn(object.metadata)
    # Ignore metadata that the API server updates on every write.
    - name: metaChanged
      expression: >-
        (variables.metaAfter.map(k, k).filter(k, !(k in variables.metaBefore) || variables.metaBefore[k] != variables.metaAfter[k]) +
        variables.metaBefore.map(k, k).filter(k, !(k in variables.metaAfter)))
        .filter(k, !(k in ['generation', 'managedFields', 'resourceVersion']))
  validations:
    - expression: request.operation != 'UPDATE' || variables.changed.size() == 0
      reason: Forbidden
      message: without permission to update Incidents, you may change spec.approval, undo, claim, snooze, closure, notes and feedback only
      messageExpression: >-
        request.userInfo.username + ' may change spec.approval, undo, claim, snooze, closure, notes and feedback of an Incident ' +
        'only (kubectl incident approve, reject, undo, claim, snooze, close, note, feedback), not spec.' + variables.changed.join(', spec.') +
        '; other changes require permission to update incidents.incidentcommander.io'
    - expression: request.operation != 'UPDATE' || variables.metaChanged.size() == 0
      reason: Forbidden
      message: changing the metadata of an Incident requires permission to update Incidents
      messageExpression: >-
        request.userInfo.username + ' may change spec.approval, undo, claim, snooze, closure, notes and feedback of an Incident ' +
        'only (kubectl incident approve, reject, undo, claim, snooze, close, note, feedback), not metadata.' + variables.metaChanged.join(', metadata.') +
        '; other changes require permission to update incidents.incidentcommander.io'
    - expression: >-
        request.operation != 'CREATE' || (!has(object.metadata.finalizers) && !has(object.metadata.ownerReferences))
      reason: Forbidden
      message: creating an Incident with finalizers or ownerReferences requires permission to update Incidents
    - expression: >-
        request.operation != 'CREATE' || !has(object.metadata.annotations) || !object.metadata.annotations.exists(k,
        k.startsWith('incidentcommander.io/') && (k.endsWith('-statement') || k.endsWith('-vote')))
      reason: Forbidden
      message: >-
        statements and votes are written by the agents only; creating an Incident with them requires permission to update
        Incidents
    - expression: >-
        request.operation != 'CREATE' || !['approval', 'claim', 'closure', 'notes', 'feedback', 'snooze', 'undo'].exists(k, k in variables.after)
      reason: Forbidden
      message: >-
        creating an Incident with spec.approval, undo, claim or snooze requires permission to update Incidents; create it
        first, then review it and decide
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: people-decide-only.incidentcommander.io
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
spec:
  policyName: people-decide-only.incidentcommander.io
  validationActions: [Deny]

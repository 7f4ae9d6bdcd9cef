# Made by `make manifests` of charts/incident-commander/templates/admission/executor-replicasets-to-zero.yaml: edit that one.
# Removing the failing pods of an undone rollout needs permission to patch ReplicaSets. RBAC cannot restrict a patch to a
# field, so this policy allows only scaling a Deployment's ReplicaSet to zero while none of its pods is ready.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: executor-replicasets-to-zero.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [apps]
        apiVersions: ["*"]
        operations: [UPDATE]
        resources: [replicasets]
  matchConditions:
    - name: is-the-executor
      expression: request.userInfo.username == 'system:serviceaccount:incident-commander:executor'
  validations:
    - expression: >-
        object.spec.replicas == 0 && oldObject.?status.?readyReplicas.orValue(0) == 0 &&
        dyn(oldObject.metadata).?ownerReferences.orValue([]).exists(owner, owner.kind == 'Deployment') &&
        object.spec.template == oldObject.spec.template &&
        object.spec.?minReadySeconds == oldObject.spec.?minReadySeconds &&
        dyn(object.metadata).?labels == dyn(oldObject.metadata).?labels &&
        dyn(object.metadata).?annotations == dyn(oldObject.metadata).?annotations &&
        dyn(object.metadata).?finalizers == dyn(oldObject.metadata).?finalizers &&
        dyn(object.metadata).?ownerReferences == dyn(oldObject.metadata).?ownerReferences
      reason: Forbidden
      message: the executor may only scale a Deployment's ReplicaSet to zero, and only if it has no ready pods
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: executor-replicasets-to-zero.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  policyName: executor-replicasets-to-zero.incidentcommander.io
  validationActions: [Deny]

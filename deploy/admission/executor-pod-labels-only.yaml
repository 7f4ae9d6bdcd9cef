# Made by `make manifests` of charts/incident-commander/templates/admission/executor-pod-labels-only.yaml: edit that one.
# IsolatePod needs permission to patch pods, which would also allow changing an image. RBAC cannot restrict a patch to a
# field, so this policy limits the executor to pod labels.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: executor-pod-labels-only.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: ["*"]
        operations: [UPDATE]
        resources: [pods]
  matchConditions:
    - name: is-the-executor
      expression: request.userInfo.username == 'system:serviceaccount:incident-commander:executor'
  validations:
    - expression: >-
        object.spec == oldObject.spec &&
        dyn(object.metadata).?annotations == dyn(oldObject.metadata).?annotations &&
        dyn(object.metadata).?finalizers == dyn(oldObject.metadata).?finalizers &&
        dyn(object.metadata).?ownerReferences == dyn(oldObject.metadata).?ownerReferences
      reason: Forbidden
      message: the executor may change labels of a pod only (IsolatePod), or resize it through its subresource
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: executor-pod-labels-only.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  policyName: executor-pod-labels-only.incidentcommander.io
  validationActions: [Deny]

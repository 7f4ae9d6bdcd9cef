# Made by `make manifests` of charts/incident-commander/templates/admission/incident-target-namespace.yaml: edit that one.
# Permission to create Incidents in a namespace must trigger remediation only in that namespace. Incidents about other
# namespaces or cluster-scoped objects belong in the operator's namespace.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: incident-target-namespace.incidentcommander.io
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
    - name: is-not-in-the-operators-namespace
      expression: request.namespace != 'incident-commander'
    - name: has-a-target-or-prediction
      expression: has(object.spec) && (has(object.spec.targetRef) || has(object.spec.prediction))
  validations:
    - expression: >-
        !has(object.spec.targetRef) ||
        has(object.spec.targetRef.namespace) && object.spec.targetRef.namespace == request.namespace
      message: >-
        spec.targetRef.namespace must be the Incident's own namespace; an Incident about a cluster-scoped object or about
        another namespace belongs in namespace incident-commander
      messageExpression: >-
        'spec.targetRef.namespace must be ' + request.namespace + ', the Incident\'s own namespace; an Incident about a ' +
        'cluster-scoped object or about another namespace belongs in namespace incident-commander'
    # Applies to cluster-scoped kinds even if the reference specifies a namespace.
    - expression: "!has(object.spec.targetRef) || !(object.spec.targetRef.kind in ['Node', 'PersistentVolume', 'Namespace', 'StorageClass'])"
      message: >-
        spec.targetRef is a cluster-scoped object, which is in no namespace; an Incident about it belongs in namespace
        incident-commander
    # Agents run a prediction's PromQL, which could read the metrics of any namespace.
    - expression: >-
        !has(object.spec.prediction) ||
        (request.operation == 'CREATE' ? !has(object.spec.prediction.usage) && !has(object.spec.prediction.limit) :
        has(oldObject.spec.prediction) && oldObject.spec.prediction == object.spec.prediction) ||
        authorizer.group('incidentcommander.io').resource('incidents').namespace('incident-commander').check('create').allowed()
      reason: Forbidden
      message: >-
        changing spec.prediction, or setting its usage or limit, requires permission to create Incidents in namespace
        incident-commander
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: incident-target-namespace.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  policyName: incident-target-namespace.incidentcommander.io
  validationActions: [Deny]

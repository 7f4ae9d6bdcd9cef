# Made by `make manifests` of charts/incident-commander/templates/admission/executor-not-here.yaml: edit that one.
# RBAC cannot exclude namespaces. A workload modified in the operator's namespace could mount an agent's key, and one in
# kube-system could run as an administrator. The guards also deny this namespace, and system namespaces that no policy lists
# (guards/deny_list.py); admission still applies if the executor is compromised. Evictions are allowed because they only
# move a pod, respect PodDisruptionBudgets and are required to drain any node.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: executor-not-here.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: ["*"]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE, CONNECT]
        resources: ["*/*"]
  matchConditions:
    - name: is-the-executor
      expression: request.userInfo.username == 'system:serviceaccount:incident-commander:executor'
    - name: is-not-an-eviction
      expression: >-
        !(request.resource.group == '' && request.resource.resource == 'pods' && has(request.subResource) &&
        request.subResource == 'eviction')
    # The executor's Lease and circuit breaker (own-objects-only), status.execution (incident-status-owners) and reviews.
    - name: is-not-its-own-record
      expression: >-
        !(request.resource.group in ['authentication.k8s.io', 'authorization.k8s.io', 'coordination.k8s.io',
        'incidentcommander.io'] || (request.resource.group == '' && request.resource.resource == 'configmaps' && request.namespace == 'incident-commander'))
  variables:
    - name: place
      expression: "has(request.namespace) ? request.namespace : ''"
  validations:
    - expression: variables.place != 'incident-commander'
      reason: Forbidden
      message: the executor may not modify workloads in its own namespace, except to evict pods
    - expression: "!(variables.place in ['kube-system', 'kube-public', 'kube-node-lease'])"
      reason: Forbidden
      message: >-
        the executor may not write to a system namespace, except to evict pods, unless the chart's
        value executor.systemNamespaces lists it
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: executor-not-here.incidentcommander.io
  labels:
    app.kubernetes.io/part-of: incident-commander
  annotations:
    # The system namespaces that executor.systemNamespaces allows, read by `incident-commander doctor`.
    incidentcommander.io/system-namespaces: ""
spec:
  policyName: executor-not-here.incidentcommander.io
  validationActions: [Deny]

{{- if include "incident-commander.revertsObjects" $ }}
# RBAC grants the permissions of executor.revertObjects in the whole cluster. This policy limits them to application objects
# in namespaces that opted in. It also applies to the verification agent, so that its dry run predicts the executor's result.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: executor-revert-objects.incidentcommander.io
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: ["", autoscaling, gateway.networking.k8s.io, networking.k8s.io]
        apiVersions: ["*"]
        operations: [CREATE, DELETE]
        resources: [configmaps, horizontalpodautoscalers, httproutes, ingresses, services]
      - apiGroups: [""]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE]
        resources: [limitranges, resourcequotas]
      # LimitTraffic has its own permission to create and delete NetworkPolicies.
      - apiGroups: [networking.k8s.io]
        apiVersions: ["*"]
        operations: [UPDATE{{ if not (.Values.actions).LimitTraffic }}, CREATE, DELETE{{ end }}]
        resources: [networkpolicies]
  matchConditions:
    - name: is-the-executor-or-its-dry-run
      expression: >-
        request.userInfo.username in ['system:serviceaccount:{{ .Release.Namespace }}:executor',
        'system:serviceaccount:{{ .Release.Namespace }}:agent-verification']
    # See own-objects-only.
    - name: is-not-its-own-record
      expression: "!(request.resource.resource == 'configmaps' && request.namespace == '{{ .Release.Namespace }}')"
  variables:
    - name: metadata
      expression: "dyn(request.operation == 'CREATE' ? object : oldObject).metadata"
  validations:
    - expression: >-
        !(request.namespace in ['kube-system', 'kube-public', 'kube-node-lease', '{{ .Release.Namespace }}']) &&
        dyn(namespaceObject.metadata).?labels[?'incidentcommander.io/managed'].orValue('') == 'true'
      reason: Forbidden
      message: >-
        executor.revertObjects applies only in namespaces labelled incidentcommander.io/managed=true, and never in a system
        namespace
    - expression: >-
        variables.metadata.?labels[?'incidentcommander.io/managed'].orValue('') != 'false' &&
        !variables.metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false)) &&
        variables.metadata.name != 'kube-root-ca.crt' &&
        !(request.namespace == 'default' && variables.metadata.name == 'kubernetes')
      reason: Forbidden
      message: the executor may not revert an object that opted out, or that belongs to a controller or to Kubernetes
    - expression: >-
        request.operation != 'CREATE' ||
        ('incidentcommander.io/made-by' in variables.metadata.?annotations.orValue({}) &&
        size(dyn(object).?spec.?externalIPs.orValue([])) == 0)
      reason: Forbidden
      message: an object that the executor creates must have the annotation incidentcommander.io/made-by, and no externalIPs
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: executor-revert-objects.incidentcommander.io
  labels:
    {{- include "incident-commander.labels" . | nindent 4 }}
spec:
  policyName: executor-revert-objects.incidentcommander.io
  validationActions: [Deny]
{{- end }}

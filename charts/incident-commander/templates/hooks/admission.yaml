# Restricts the setup hook, because RBAC cannot restrict create by name. Permission to create Secrets would expose every
# ServiceAccount token in this namespace (through the type service-account-token), and permission to create Agents would
# allow extra voters. The policy is installed before the hook's permissions and stays for the life of the release. An
# upgrade recreates it after revoking permissions left by an interrupted Helm run (withdrawal.yaml). Helm does not delete
# hooks on uninstall, so the policy and binding are rendered again as hooks that Helm deletes last.
{{- define "incident-commander.setupAdmission" }}
{{- $roles := splitList " " (include "incident-commander.roles" .root) }}
{{- $crds := splitList " " (include "incident-commander.crds" .root) }}
{{- $name := "setup-keys-and-crds-only.incidentcommander.io" }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "incident-commander.labels" .root | nindent 4 }}
  annotations:
    {{- toYaml .hook | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: ["*"]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE, CONNECT]
        resources: ["*/*"]
  matchConditions:
    - name: is-the-setup-hook
      expression: request.userInfo.username == 'system:serviceaccount:{{ .root.Release.Namespace }}:setup'
    - name: is-not-a-review
      expression: "!(request.resource.group in ['authentication.k8s.io', 'authorization.k8s.io'])"
  variables:
    - name: kind
      expression: >-
        request.resource.resource + '.' + request.resource.group +
        (has(request.subResource) && request.subResource != '' ? '/' + request.subResource : '')
    - name: isSecret
      expression: variables.kind == 'secrets.'
    - name: isDefinition
      expression: variables.kind == 'customresourcedefinitions.apiextensions.k8s.io'
    - name: isAgent
      expression: variables.kind == 'agents.incidentcommander.io'
  validations:
    - expression: variables.isSecret || variables.isDefinition || variables.isAgent
      reason: Forbidden
      message: the setup hook may write the agents' keys, Agents and our CRDs, and nothing else
    - expression: "variables.isSecret ? request.operation == 'CREATE' : request.operation in ['CREATE', 'UPDATE']"
      reason: Forbidden
      message: the setup hook may create Secrets, create and update Agents and our CRDs, and delete nothing
    - expression: >-
        !variables.isSecret || request.operation != 'CREATE' || (object.type == 'Opaque' &&
        (!has(object.metadata.annotations) ||
        object.metadata.annotations.all(key, !key.startsWith('kubernetes.io/service-account'))))
      reason: Forbidden
      message: the setup hook may create Secrets of type Opaque only, and no ServiceAccount token Secrets
    - expression: >-
        !variables.isSecret || request.operation != 'CREATE' || (request.namespace == '{{ .root.Release.Namespace }}' &&
        object.metadata.name in [{{ range $i, $role := $roles }}{{ if $i }}, {{ end }}'agent-{{ $role }}-key'{{ end }}])
      reason: Forbidden
      message: the setup hook may create the Secrets agent-ROLE-key of the six agents only, in namespace {{ .root.Release.Namespace }}
    # A conversion webhook would receive every object of the kind.
    - expression: >-
        !variables.isDefinition || !(request.operation in ['CREATE', 'UPDATE']) ||
        (object.metadata.name in [{{ range $i, $crd := $crds }}{{ if $i }}, {{ end }}'{{ $crd }}.incidentcommander.io'{{ end }}] &&
        (!has(object.spec.conversion) || object.spec.conversion.strategy == 'None'))
      reason: Forbidden
      message: the setup hook may write our CRDs of the group incidentcommander.io only, and none with a conversion webhook
    - expression: >-
        !variables.isAgent || !(request.operation in ['CREATE', 'UPDATE']) ||
        (object.metadata.name in [{{ range $i, $role := $roles }}{{ if $i }}, {{ end }}'{{ $role }}'{{ end }}] &&
        object.spec.role == object.metadata.name)
      reason: Forbidden
      message: the setup hook may write the six Agents only, each with the role that it is named after
    # A finalizer would block deletion, and a dangling ownerReference would get the object garbage-collected.
    - expression: >-
        request.operation == 'CREATE' ? !has(object.metadata.finalizers) && !has(object.metadata.ownerReferences) :
        request.operation != 'UPDATE' || (
        dyn(object.metadata).?finalizers == dyn(oldObject.metadata).?finalizers &&
        dyn(object.metadata).?ownerReferences == dyn(oldObject.metadata).?ownerReferences)
      reason: Forbidden
      message: the setup hook may write no finalizers and no ownerReferences
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "incident-commander.labels" .root | nindent 4 }}
  annotations:
    {{- toYaml .hook | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
{{- end }}
{{- if (.Values.argoCD).enabled }}
# For Argo CD they are ordinary resources in the first sync wave: never recreated, and deleted last.
{{- include "incident-commander.setupAdmission" (dict "root" . "hook" (dict "argocd.argoproj.io/sync-wave" "-10")) }}
{{- else }}
{{- include "incident-commander.setupAdmission" (dict "root" . "hook" (dict
  "helm.sh/hook" "pre-install,pre-upgrade" "helm.sh/hook-weight" "-10" "helm.sh/hook-delete-policy" "before-hook-creation")) }}
---
{{- include "incident-commander.setupAdmission" (dict "root" . "hook" (dict
  "helm.sh/hook" "post-delete" "helm.sh/hook-weight" "-10" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded")) }}
{{- end }}

{{- if (.Values.actions).SetField }}
{{- range $resource, $lists := .Values.customResourceFields }}
{{- $parts := splitn "." 2 $resource }}
{{- $annotations := concat ($lists.annotations | default list) ($lists.triggers | default list) }}
{{- /* The keys that may differ, by the CEL selector of their map. */}}
{{- $writable := dict "" (list "metadata") "[?'metadata']" (list "annotations" "generation" "managedFields") "[?'metadata'][?'annotations']" $annotations }}
{{- $leaves := list }}
{{- range $lists.fields }}
{{- $at := "" }}
{{- range rest (splitList "/" .) }}
{{- $_ := set $writable $at (append (get $writable $at | default list) . | uniq) }}
{{- $at = printf "%s[?'%s']" $at . }}
{{- end }}
{{- $leaves = append $leaves $at }}
{{- end }}
---
# RBAC cannot restrict a patch to fields. This policy limits SetField to the listed ones, on objects that carry an offer.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: set-field.{{ $resource }}.incidentcommander.io
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [{{ quote $parts._1 }}]
        apiVersions: ["*"]
        operations: [UPDATE]
        resources: [{{ quote $parts._0 }}]
  matchConditions:
    - name: is-the-executor-or-its-dry-run
      expression: >-
        request.userInfo.username in ['system:serviceaccount:{{ $.Release.Namespace }}:executor',
        'system:serviceaccount:{{ $.Release.Namespace }}:agent-verification']
  validations:
    - expression: >-
        request.?namespace.orValue('') != '' && 'incidentcommander.io/offer' in oldObject.metadata.?annotations.orValue({})
      reason: Forbidden
      message: only a namespaced resource with the annotation incidentcommander.io/offer may be changed
    {{- range $at, $keys := $writable }}
    - expression: >-
        [[object, oldObject], [oldObject, object]].all(pair,
        optional.of(dyn(pair[0])){{ $at }}.optMap(own, optional.of(dyn(pair[1])){{ $at }}.optMap(other,
        own.all(k, k in {{ toJson ($keys | default list) }} || (k in other && own[k] == other[k]))).orValue(false)).orValue(true))
      reason: Forbidden
      message: only the fields and annotations in the chart value customResourceFields may be changed
    {{- end }}
    {{- range $leaves }}
    - expression: >-
        dyn(object){{ . }} == dyn(oldObject){{ . }} ||
        [object, oldObject].all(o, [dyn(o){{ . }}.orValue(dyn(''))].all(v, type(v) != map && type(v) != list))
      reason: Forbidden
      message: a field in the chart value customResourceFields may not be an object or a list
    {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: set-field.{{ $resource }}.incidentcommander.io
  labels:
    {{- include "incident-commander.labels" $ | nindent 4 }}
spec:
  policyName: set-field.{{ $resource }}.incidentcommander.io
  validationActions: [Deny]
{{- end }}
{{- end }}
